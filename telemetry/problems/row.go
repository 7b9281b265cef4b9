package problems

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/ticketing-io/ticketing/core/grouping"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
	"github.com/ticketing-io/ticketing/telemetry/recent"
	"github.com/ticketing-io/ticketing/telemetry/requests"
)

// Fact returns the problem's row. Its numbers are those of the leading symptom, and its detail has the others.
func (p *Problem) Fact(now units.Millis) recent.Fact {
	f := p.Parts[0].Fact()
	f.Identity, f.Current = p.Parts[0].first().ID, p.IsCurrent(now)
	f.Summary = strings.TrimSpace(f.Summary + " " + cmp.Or(p.StillHappening(now), p.graverEnding()))
	for _, part := range p.Parts[1:] {
		effect := part.Fact()
		f.AddNames(&effect)
		f.Admins, f.Run = union(f.Admins, effect.Admins...), cmp.Or(f.Run, effect.Run)
	}
	for _, effect := range p.effects() {
		f.Detail += "\n" + effect.Title + " (" + effect.Where + "): " + effect.Text
	}
	f.Detail = strings.TrimSpace(f.Detail + "\n" + p.Advice())
	return f
}

// StillHappening names the harm that goes on, if that isn't the one that the row begins with. Otherwise it returns "".
func (p *Problem) StillHappening(now units.Millis) string {
	ongoing, main := p.ongoing(now), p.Main()
	if ongoing == nil || main.IsCurrent(now) || p.IsHarmless() {
		return ""
	}
	text := "Still happening: " + ongoing.Parts[0].Harm()
	cause := &ongoing.Main().Cause
	hasOtherCulprit := cause.Program != "" && cause.who() != main.Cause.who()
	if hasOtherCulprit {
		text += " " + ongoing.Parts[0].Cause()
	}
	return text
}

// graverEnding names a harm that is graver than the one that leads the row, such as the locks that were lost when
// somebody killed a stuck holder. It returns "" if there is none.
func (p *Problem) graverEnding() string {
	if len(p.Parts) == 1 || p.Parts[1][0].rank() > p.Parts[0][0].rank() {
		return ""
	}
	return "Later: " + p.Parts[1].Harm()
}

// whichTime returns what comes before the cause of one among several repeats, or "" if there are no repeats.
func (p Part) whichTime() string {
	main := p.main()
	isRepeat := func(e *Episode) bool { return e != main && (e.Pattern == main.Pattern || !e.isNear(main)) }
	isLater := func(e *Episode) bool { return isRepeat(e) && e.To > main.To }
	sum, _ := p.total()
	switch {
	case slices.ContainsFunc(p, isLater):
		return fmt.Sprintf("Worst time (%d of %d): ", main.size(), sum.N)
	case slices.ContainsFunc(p, isRepeat):
		return recent.LastTime
	}
	return ""
}

// code returns the recent.Brief.Code of the episode's row.
func (e *Episode) code() string {
	switch {
	case e.Symptom == JobAlert:
		return AlertCode(jobs.State(e.Cause.Reason))
	case e.Symptom.IsOfJob():
		return string(e.Symptom)
	}
	return ""
}

// AlertCode returns the recent.Brief.Code of a row about a job's state.
func AlertCode(state jobs.State) string { return "job_" + string(state) }

// Fact describes the episodes of one symptom.
func (p Part) Fact() recent.Fact {
	e, w, places := p.main(), wordings[p[0].Symptom], p.places()
	f := recent.Fact{Kind: w.kind, Severe: e.Symptom == Overlap}
	f.Title, f.Unit, f.Neutral = p.title(), w.unit, e.IsHarmless()
	f.Where, f.Summary = FirstOf(places), strings.TrimSpace(p.Harm()+" "+p.Cause())
	f.Headline, f.Code = f.Title+": "+f.Where, e.code()
	_, f.AtLeast = p.total()

	var clients []string
	f.Keys, f.Programs = e.Keys, e.Programs
	for _, one := range p {
		f.Keys, f.Programs = union(f.Keys, one.Keys...), union(f.Programs, one.Programs...)
		clients = union(clients, one.Clients...)
		for _, c := range one.Counts {
			o := recent.Occurrence{From: c.From, To: c.To}
			if w.unit != "" {
				o.Count = c.N
			}
			f.Add(o)
		}
	}
	f.Who = FirstOf(f.Programs)
	switch {
	case len(clients) == 1:
		f.Who = clients[0]
	case len(f.Programs) == maxNames:
		f.Who = "many programs"
	}
	if len(f.Keys) == maxNames || len(places) > 1 {
		f.Keys = places[:min(len(places), maxEpisodes)]
	}
	var causing recent.Fact
	causing.Programs = union(nil, e.Cause.Program)
	for _, link := range e.Cause.Chain {
		causing.Programs, causing.Keys = union(causing.Programs, link.Program), union(causing.Keys, link.WaitsFor)
	}
	if e.Cause.Kind == ByClient {
		causing.Programs = []string{grouping.Program(e.Cause.OtherClient)}
	}
	if e.Cause.Kind == KeyChanged {
		causing.Keys = []string{e.Cause.Key}
	}
	f.AddNames(&causing)
	f.Admins = union(nil, e.Cause.Admin)
	if e.Cause.Source != "" {
		f.Detail = "The lock was acquired in " + e.Cause.Source + "."
	}
	e.addLinks(&f, places)
	return f
}

// Losses counts some lost locks for the row of the fault that has caused them, and names their keys and programs.
func (p Part) Losses() string {
	sum, atLeast := p.total()
	count := recent.Count(int(sum.N), "lock")
	if atLeast {
		count = "at least " + count
	}
	return fmt.Sprintf("It cost %s: %s, held by %s.", count, recent.List(p.places()), recent.List(p.Fact().Programs))
}

// FirstOf returns the first name, and counts the others.
func FirstOf(names []string) string {
	if len(names) <= 1 {
		return strings.Join(names, "")
	}
	return fmt.Sprintf("%s and %d more", names[0], len(names)-1)
}

// addLinks adds the pages that have the episode's evidence, the best first.
func (e *Episode) addLinks(f *recent.Fact, places []string) {
	c, during := &e.Cause, recent.Occurrence{From: e.From, To: e.To}
	key := e.Pattern
	if len(e.Keys) > 0 {
		key = e.Keys[0]
	}
	if c.Key != "" && !grouping.IsPattern(c.Key) && len(c.Chain) == 0 {
		key = c.Key
	}
	holders := during.Evidence("Show who held the key", "key", "key", key)
	ofPattern := during.Evidence("Show the requests", "requests", "pattern", e.Pattern)
	switch {
	case e.Symptom.IsOfJob():
		f.Links = []recent.Link{during.Evidence("Show the job", "job", "key", key)}
	case c.Key != "", e.Symptom == Lost:
		f.Links = []recent.Link{holders, ofPattern}
	default:
		f.Links = []recent.Link{ofPattern, holders}
	}
	if e.Symptom == FailedRun {
		f.Run = recent.Run{Key: key, Token: c.Token}
		token := strconv.FormatUint(c.Token, 10)
		f.Links = append(f.Links, recent.NewLink("Show the run", "run", "key", key, "token", token))
	}
	if topics := historyTopics[e.Symptom]; topics != "" {
		filter := []string{"kind", topics}
		switch {
		case e.Symptom == Revoked: // the action may have no key
		case slices.Equal(places, e.Keys[:min(1, len(e.Keys))]):
			filter = append(filter, "key", places[0])
		case len(places) == 1:
			filter = append(filter, "q", e.Pattern)
		}
		f.LinkTo("Show the history", "history", filter...)
		return
	}
	f.Link = f.Links[0]
}

// historyTopics has the filter of the page History for the symptoms whose events it lists.
var historyTopics = map[Symptom]string{
	Overlap: "lost", Lost: "lost", Revoked: "lost,action", FailedRun: "failure", Rejected: "rejection", Wait: "wait",
}

// changeKinds has the released kind of change for the symptoms that the request counts show.
var changeKinds = map[Symptom]string{
	Lost: "expired", Rejected: "failed", Timeout: "failed", FailedTry: "failed", Cancelled: "cancelled",
	Wait: "wait", HoldsChanged: "hold", RateChanged: "rate",
}

// ChangesOf returns the episodes in the form of the request report, in the same order. Their texts have no names.
func ChangesOf(episodes []*Episode, now units.Millis) []requests.Change {
	changes := []requests.Change{}
	for _, e := range episodes {
		if c := e.change(); c.Kind != "" {
			c.Ongoing = e.IsCurrent(now)
			changes = append(changes, c)
		}
	}
	return changes
}

func (e *Episode) change() requests.Change {
	c := requests.Change{Span: e.Span, Kind: changeKinds[e.Symptom], Harmful: !e.IsHarmless()}
	if e.Symptom == OfServer {
		if e.Fact.SlowsCommits {
			c.Kind, c.Text = "commit", "The server's commits were slow."
		}
		return c
	}
	c.Namespace, c.Pattern, c.Count = e.Namespace, e.Pattern, e.size()
	if len(e.Programs) > 0 {
		c.Program = e.Programs[0]
	}
	c.Text, c.Key = Part{e}.Harm(), e.Cause.Key
	c.Sustained = e.Symptom == Timeout && e.Cause.WaitLimit >= second
	if e.Symptom.IsWaiting() && e.Cause.Measure == HoldTime {
		c.Holder = cmp.Or(e.Cause.Client, e.Cause.Program)
	} else {
		c.Client = e.Cause.Client
	}
	if e.Cause.Program == c.Program {
		c.Rollout = e.Cause.Rollout
	}
	if e.Symptom == Unprotected && e.Cause.Measure == HoldTime {
		c.Kind = "hold"
	}
	if c.Kind == "hold" || c.Kind == "rate" {
		unnamed := *e
		unnamed.Cause = Cause{Measure: e.Cause.Measure, Is: e.Cause.Is, Was: e.Cause.Was, Holds: e.Cause.Holds}
		c.Text, c.Fell = capitalized(unnamed.shiftText("the program"))+".", e.Cause.Is < e.Cause.Was
	}
	return c
}
