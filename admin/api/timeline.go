package api

import (
	"cmp"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/story"
	"github.com/ticketing-io/ticketing/core/grouping"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/input"
	"github.com/ticketing-io/ticketing/internal/base/safedecode"
	"github.com/ticketing-io/ticketing/internal/base/scope"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/charts"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history"
	"github.com/ticketing-io/ticketing/telemetry/share"
)

func gapsOf(list []units.MicroSpan) (gaps []apitypes.Span) {
	for _, g := range list {
		gaps = append(gaps, apitypes.Span{From: g.From.Millis(), To: g.To.CeilMillis()})
	}
	return gaps
}

// timelineRowsMax is the largest page of a timeline.
const timelineRowsMax = 2000

// timelineSpanMax is the largest value of the parameter since.
const timelineSpanMax = 30 * 24 * time.Hour

// timelineSpan returns the range of the parameter since.
func timelineSpan(v url.Values) (time.Duration, error) {
	span, err := input.Duration(cmp.Or(v.Get("since"), "1h"))
	if err != nil || span <= 0 || span > timelineSpanMax {
		return 0, badRequest("since must be a duration such as 15m, up to 30d")
	}
	return span, nil
}

// timelineResults are the valid values of the parameter result.
var timelineResults = []string{
	"released", "succeeded", "failed", "expired", "timeout", "rejected", "failed_tries", "errored", "not_granted",
}

// selectionOf returns the parameters sample and result.
func selectionOf(v url.Values) (sample bool, result string, err error) {
	sample, result = v.Get("sample") == "1", v.Get("result")
	switch {
	case !sample && cmp.Or(v.Get("sample"), "0") != "0":
		err = badRequest("sample must be 0 or 1")
	case sample && v.Has("before"):
		err = badRequest("use either sample or before")
	case result != "" && !slices.Contains(timelineResults, result):
		err = badRequest("result must be one of " + strings.Join(timelineResults, ", "))
	}
	return sample, result, err
}

// pageCursor returns the parameter before, or 0.
func pageCursor(v url.Values) (int64, error) {
	if v.Get("before") == "" {
		return 0, nil
	}
	before, err := strconv.ParseInt(v.Get("before"), 10, 64)
	if err != nil || before <= 0 {
		return 0, badRequest("before must be the next field of the previous page")
	}
	return before, nil
}

// idMax is the length of the longest ID of an entry, in bytes.
const idMax = 200

// viewOf returns the parameters group, id and in.
func viewOf(v url.Values) (history.View, error) {
	view := history.View{Group: v.Get("group") == "1", ID: v.Get("id"), In: v.Get("in")}
	switch {
	case !view.Group && cmp.Or(v.Get("group"), "0") != "0":
		return view, badRequest("group must be 0 or 1")
	case view.ID != "" && view.In != "":
		return view, badRequest("use either id or in")
	case len(view.ID)+len(view.In) > idMax:
		return view, badRequest("id and in must be the id of an entry")
	}
	return view, nil
}

func (a *historyRoutes) timeline(w http.ResponseWriter, r *http.Request) error {
	v := r.URL.Query()
	now := time.Now()
	from, to, err := activityRange(v, now)
	if err != nil {
		return err
	}
	q := history.Query{Since: from, Job: a.reader.jobWithEarlierRuns, Holders: a.reader.holdingsOf}
	q.Limit, err = limitOf(v.Get("limit"), timelineRows, timelineRowsMax)
	if err != nil {
		return err
	}
	if v.Has("to") {
		q.Until = to
	}
	q.Sample, q.Result, err = selectionOf(v)
	if err != nil {
		return err
	}
	q.View, err = viewOf(v)
	if err != nil {
		return err
	}
	if err := selectSubject(&q, v); err != nil {
		return err
	}
	if q.Before, err = pageCursor(v); err != nil {
		return err
	}
	wantsRuns, err := boolParameter(v, "runs")
	if err != nil {
		return err
	}
	if wantsRuns && q.Key == "" {
		return badRequest("runs=1 needs the parameter key")
	}
	q.Sharing = a.reader.holdingsOf(q.Key)
	t := a.Memory.History.Timeline(q)
	f := apitypes.Timeline{
		Now: units.UnixMillis(now), From: ageOf(from, now), To: ageOf(to, now), Events: timelineOf(t.Events, now), Minutes: []apitypes.Minute{},
		CompleteSince: ageOf(t.Since, now), FailuresCompleteSince: ageOf(t.FailuresSince, now),
		Omitted: t.Omitted, OmittedFailures: t.OmittedFailures, Journal: true, Gaps: gapsOf(t.Gaps), TriesMissingUntil: t.TriesSince.Millis(),
		NothingLost: t.Since == t.Began && len(t.Gaps) == 0 && t.TriesSince == 0, Sampled: t.Sampled,
	}
	f.Events = a.withVictims(f.Events, scope.Scope{})
	if access.Of(r.Context()).Role >= access.Operator {
		for i, e := range t.Events {
			f.Events[i].Text = e.Text
			if e.Operator != nil {
				f.Events[i].Operator = new(e.Operator.Complete(e.Text))
			}
		}
	}
	if t.More != 0 {
		f.Next = strconv.FormatInt(int64(t.More), 10)
	}
	if q.Before == 0 {
		for _, m := range t.Minutes {
			f.Minutes = append(f.Minutes, apitypes.Minute{
				Ago: units.UnixMillis(now) - units.Millis(m.Minute)*units.MinuteMillis, Granted: m.Granted, Released: m.Released,
				Expired: m.Expired, Timeout: m.Timeout, Busy: m.Busy, MaxWait: m.MaxWait, Rejected: m.Rejected,
				Succeeded: m.Succeeded, Failed: m.Failed, WatchedSucceeded: m.WatchedSucceeded, WatchedFailed: m.WatchedFailed,
				FailedTries: t.Tries[m.Minute],
			})
		}
		f.Outages = outagesOf(t.Outages)
	}
	counted := q.Before == 0 && (q.Client == nil || q.Key+q.Match == "")
	if counted {
		f.Totals = apitypes.TotalsOf(f.Minutes, f.From, ageOf(t.Counted, now))
		name := v.Get("client")
		if program := events.Program(name); program != name {
			f.Totals.Program = program
		}
	}
	if wantsRuns {
		if err := a.joinRuns(&f, q.Key, now); err != nil {
			return err
		}
	}
	story.Tell(f.Events)
	answer.JSON(w, f)
	return nil
}

// selectSubject applies the parameters key, match, client and program.
func selectSubject(q *history.Query, v url.Values) (err error) {
	q.Key = v.Get("key")
	if q.Key != "" && !validKey(q.Key) {
		return badRequest(messageInvalidKey)
	}
	if q.Match, err = keyPattern(v); err != nil {
		return err
	}
	return selectClients(q, v)
}

// keyPattern returns the parameter match, or "".
func keyPattern(v url.Values) (string, error) {
	pattern := v.Get("match")
	switch {
	case pattern == "":
	case v.Get("key") != "":
		return "", badRequest("use either key or match")
	case !validKey(pattern):
		return "", badRequest("match must look like a key, such as order:*")
	}
	return pattern, nil
}

// programMax is the length of the longest value of the parameter program, in bytes.
const programMax = 256

// selectClients applies the parameters client and program.
func selectClients(q *history.Query, v url.Values) error {
	name, program := v.Get("client"), v.Get("program")
	switch {
	case name != "" && program != "":
		return badRequest("use either client or program")
	case len(program) > programMax:
		return badRequest("program must be at most " + strconv.Itoa(programMax) + " bytes")
	case name != "":
		q.Client = func(h lock.Holder) bool { return isClient(h, name) }
		q.ClientText = events.Program(name)
		q.Program = func(h lock.Holder) bool { return h.Is(events.Program(name)) }
	case program != "":
		q.Client = func(h lock.Holder) bool { return grouping.MatchClient(program, h) }
		q.Program = q.Client
		if grouping.IsPattern(program) {
			q.ClientText = grouping.Literal(program)
		}
	}
	return nil
}

// holdingsOf returns the first current grants of a key.
func (a *reader) holdingsOf(key string) (list []history.Holding) {
	now := time.Now()
	for _, g := range a.grantsOf(new(a.Locks.Key(key)), 0) {
		list = append(list, history.Holding{
			Holder: history.Holder{Token: g.Token, Client: g.Holder.Name, Address: g.Holder.Addr}, Granted: units.UnixMicros(now.Add(-g.HeldFor)),
			Details: &events.Details{Slots: g.Slots, Note: g.Note},
		})
	}
	return list
}

// ageOf returns how many ms ago a Unix time was. It is 0 if the clock of another node is
// ahead.
func ageOf(at units.Micros, now time.Time) units.Millis {
	return max(0, units.UnixMicros(now)-at).Millis()
}

// timelineOf returns the events as all users may read them.
func timelineOf(list []history.Event, now time.Time) []apitypes.TimelineEvent {
	all := make([]apitypes.TimelineEvent, 0, len(list))
	for i := range list {
		e := &list[i]
		f := apitypes.TimelineEvent{
			ID: e.ID(), Ago: ageOf(e.At, now), Kind: string(e.Kind), Key: e.Key, Client: e.Client, Address: e.Address,
			Waited: e.Waited, HeldFor: e.Held, Renewals: e.Renewals, Cooldown: e.Cooldown, Details: e.Details.For(e.Kind),
			At: e.At.Millis(), Ongoing: e.Ongoing, Cause: e.Cause.Shown(), Standby: e.Standby, Late: e.Late, Tries: e.Tries,
			WhyLost: e.WhyLost(), Text: events.PublicText(e.Kind, e.Text),
		}
		if e.Token != 0 {
			f.Token = decimal(e.Token)
		}
		if e.Kind == events.Expired {
			f.Lease, f.Silence, f.LastHeard = e.Lease, e.Silence, e.LastHeard()
		}
		setHolder(&f, e)
		setPileUp(&f, e)
		if e.Outage != nil {
			f.Outage = new(outageOf(*e.Outage))
		}
		all = append(all, f)
	}
	return all
}

// setHolder sets the holder and the cooldown from the Cause. A wait that was stored without one has only these fields.
func setHolder(f *apitypes.TimelineEvent, e *history.Event) {
	holder, cooling := e.Behind, e.Cooling
	if c := e.Cause; c != nil {
		holder, cooling = &history.Holder{Token: c.Token, Client: c.Client, Address: c.Address}, c.Kind == events.CauseCooldown
	}
	if holder == nil || holder.Token == 0 {
		return
	}
	h := &apitypes.Holder{Client: holder.Client, Address: holder.Address, Token: decimal(holder.Token)}
	if cooling {
		f.CooldownAfter = h
	} else {
		f.Holder = h
	}
}

func setPileUp(f *apitypes.TimelineEvent, e *history.Event) {
	switch p := e.PileUp; {
	case p == nil:
	case e.Kind == history.KindPileUp:
		f.PileUp = &apitypes.PileUp{Waiters: p.Waiters, Timeouts: p.Timeouts, Longest: p.Longest, Listed: p.Listed, From: p.Began.Millis()}
	default:
		f.PileUpID, f.PileUpWait = p.ID, p.OwnWait
	}
}

// leaderForm is a change of leader.
type leaderForm struct {
	Ago units.Millis `json:"ago_ms"`
	ID  string       `json:"id"`
}

type historyForm struct {
	charts.Form
	Leaders []leaderForm      `json:"leaders"`
	Outages []apitypes.Outage `json:"outages"`
}

func (a *historyRoutes) history(w http.ResponseWriter, r *http.Request) error {
	f, ok := a.Memory.Charts.Span(cmp.Or(r.URL.Query().Get("span"), "15m"))
	if !ok {
		return badRequest("span must be 15m or 24h")
	}
	now := time.Now()
	since := units.UnixMicros(now) - units.Millis(f.Step*int64(f.Points)).Micros()
	all := historyForm{Form: f, Leaders: []leaderForm{}, Outages: outagesOf(a.outagesSince(since))}
	for _, l := range a.Memory.History.Leaders(since) {
		all.Leaders = append(all.Leaders, leaderForm{ageOf(l.At, now), l.Client})
	}
	answer.JSON(w, all)
	return nil
}

// memory sends a part of this node's history to another node (package share).
func (a *historyRoutes) memory(w http.ResponseWriter, r *http.Request) error {
	var after share.Cursor
	if text := r.URL.Query().Get("after"); text != "" {
		if err := safedecode.Settings.JSON([]byte(text), &after); err != nil {
			return badRequest("after must be the cursor of the previous part")
		}
	}
	answer.JSON(w, a.Memory.Part(after))
	return nil
}
