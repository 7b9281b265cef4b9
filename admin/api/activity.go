package api

import (
	"cmp"
	"fmt"
	"math"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/audit"
	"github.com/ticketing-io/ticketing/admin/story"
	"github.com/ticketing-io/ticketing/admin/table"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history"
)

// latestTime is the end of the year 9999, in Unix ms.
const latestTime = 253402300799999

func (a *historyRoutes) activity(w http.ResponseWriter, r *http.Request) error {
	now := time.Now()
	q, err := activityQuery(r.URL.Query(), now)
	if err != nil {
		return err
	}
	q.Within, err = a.permits.listedKeys(r)
	if err != nil {
		return err
	}
	q.Job, q.Holders = a.reader.jobWithEarlierRuns, a.reader.holdingsOf
	q.Operators = access.Of(r.Context()).Role >= access.Operator
	q.Outages = slices.DeleteFunc(a.outagesSince(q.From), func(o history.Outage) bool { return o.From > q.To })
	inRange := q.Outages
	if q.ID != "" {
		q.Outages = a.outagesSince(0)
	}
	found := a.Memory.History.Activity(q)
	f := apitypes.Activity{
		From: q.From.Millis(), To: q.To.Millis(), CompleteSince: found.Since.Millis(), Entries: []apitypes.ActivityEntry{},
		Counts: found.Counts, Cases: found.Cases, Buckets: found.Buckets[:],
		Outages: outagesOf(inRange), Omitted: found.Omitted,
		FailuresCompleteSince: found.FailuresSince.Millis(), OmittedFailures: found.OmittedFailures,
		BucketsFrom: found.BucketsFrom.Millis(), BucketsTo: found.BucketsTo.Millis(), Gaps: gapsOf(found.Gaps), FailedTries: found.Tries,
		OnlyCounted: gapsOf(found.OnlyCounted),
	}
	if found.More != 0 {
		f.Next = strconv.FormatInt(int64(found.More), 10)
	}
	for i, form := range a.withVictims(timelineOf(found.Events, now), q.Within) {
		e := &found.Events[i]
		entry := apitypes.ActivityEntry{Topic: e.Topic(), At: e.At.Millis(), Event: form, Ongoing: e.Ongoing}
		_, entry.Run = a.Runs.Find(e.Key, e.Token)
		if e.Kind == events.Watched && !entry.Run {
			_, entry.Run = recordedRun(a.Locks.Job(e.Key), e.Token)
		}
		if e.Kind == events.Action {
			entry.Action = pastActionOf(e, q.Operators)
			entry.Event.Text = q.TextOf(e)
		}
		shown := entry.Event
		if q.Operators {
			shown.Operator = e.Operator
		}
		entry.Event.Words = story.Of(&shown)
		f.Entries = append(f.Entries, entry)
	}
	answer.JSON(w, f)
	return nil
}

func activityQuery(v url.Values, now time.Time) (q history.ActivityQuery, err error) {
	q.Key, q.Prefix = v.Get("key"), v.Get("prefix")
	q.Match, err = keyPattern(v)
	if err != nil {
		return q, err
	}
	q.Wildcards = v.Get("search") != ""
	if q.Wildcards && v.Get("q") != "" {
		return q, badRequest("use either q or search")
	}
	text := cmp.Or(v.Get("search"), v.Get("q"))
	q.Text = cmp.Or(traceIDIn(text), strings.ToLower(strings.TrimSpace(text)))
	if q.Key != "" && !validKey(q.Key) {
		return q, badRequest(messageInvalidKey)
	}
	if len(q.Prefix) > wire.MaxKey || len(q.Text) > wire.MaxKey {
		return q, badRequest(fmt.Sprintf("prefix, q and search must be at most %d bytes", wire.MaxKey))
	}
	for name := range strings.FieldsFuncSeq(v.Get("kind"), func(r rune) bool { return r == ',' }) {
		if !slices.Contains(history.Topics, history.Topic(name)) {
			return q, badRequest(fmt.Sprintf("unknown kind %s: use some of %v", quoted(name), history.Topics))
		}
		q.Topics = append(q.Topics, history.Topic(name))
	}
	if q.From, q.To, err = activityRange(v, now); err != nil {
		return q, err
	}
	if q.Before, err = pageCursor(v); err != nil {
		return q, err
	}
	q.Trim, err = boolParameter(v, "trim")
	if err != nil {
		return q, err
	}
	q.View, err = viewOf(v)
	if err != nil {
		return q, err
	}
	q.Limit, err = limitOf(v.Get("limit"), pageRows, table.MaxRows)
	return q, err
}

// activityRange returns the range of the parameters since, from and to, as Unix times.
func activityRange(v url.Values, now time.Time) (from, to units.Micros, err error) {
	if !v.Has("from") && !v.Has("to") {
		span, err := timelineSpan(v)
		return units.UnixMicros(now.Add(-span)), units.UnixMicros(now), err
	}
	first, errFrom := strconv.ParseInt(v.Get("from"), 10, 64)
	last, errTo := strconv.ParseInt(cmp.Or(v.Get("to"), strconv.FormatInt(now.UnixMilli(), 10)), 10, 64)
	if errFrom != nil || errTo != nil || first < 0 || last <= first || last > latestTime || v.Has("since") {
		return 0, 0, badRequest("from and to must be Unix times, with from before to, and without since")
	}
	return units.Millis(first).Micros(), units.Millis(last).Micros(), nil
}

// actionEvent returns the event for the result of an action. Its text and target are part of the history's stored
// format, which Operator.Complete decodes. Another form needs a new format number.
func actionEvent(line *audit.Line) events.Event {
	return events.Event{
		Kind: events.Action, Key: line.Target["key"], Text: line.Action + ", " + line.Outcome + ": " + line.Reason,
		Operator: &events.Operator{User: line.User, Target: events.TargetOf(line.Target)},
	}
}

func pastActionOf(e *history.Event, withOperator bool) *apitypes.PastAction {
	o := e.Operator.Complete(e.Text)
	f := &apitypes.PastAction{Name: o.Action, Outcome: o.Outcome}
	if withOperator || events.HasPublicReason(o.Action) {
		f.Reason = o.Reason
	}
	if withOperator {
		f.User, f.Target, f.Pause, f.Token = o.User, o.Target, o.Pause, o.Token
	}
	return f
}

// outagesSince returns the outages since a Unix time. The last one is ongoing if this node knows of none that serves.
func (a *historyRoutes) outagesSince(since units.Micros) []history.Outage {
	list := a.Memory.History.Outages(since)
	st := a.Node.State()
	hasNoLeader := st.Outage() != nil && (st.Leader.ID == "" || st.Leader.ID == st.ID)
	if o, found := a.Memory.History.OutageUntil(time.Now()); found && hasNoLeader {
		list = append(list, o)
	}
	a.explainMajorities(list)
	return list
}

// explainMajorities names the missing nodes in the texts of the outages in which the cluster had lost its majority.
func (a *historyRoutes) explainMajorities(list []history.Outage) {
	members := len(a.reader.nodeIDs())
	if len(list) == 0 || members == 1 {
		return
	}
	q := history.ActivityQuery{From: list[0].From, To: list[len(list)-1].To, Limit: math.MaxInt}
	q.Topics = []history.Topic{history.TopicNode}
	changes, terms := a.Memory.History.Unusual(q).Events, a.Memory.History.Terms()
	for i, o := range list {
		during := units.MicroSpan{From: o.From, To: o.To}
		if down := history.MissingMajority(changes, terms, during, members); down != nil {
			list[i].Text = history.MajorityText(down)
		}
	}
}

func outageOf(o history.Outage) apitypes.Outage {
	return apitypes.Outage{ID: o.ID(), From: o.From.Millis(), To: o.To.Millis(), Ongoing: o.Ongoing, Text: o.Text}
}

func outagesOf(list []history.Outage) []apitypes.Outage {
	all := make([]apitypes.Outage, len(list))
	for i, o := range list {
		all[i] = outageOf(o)
	}
	return all
}
