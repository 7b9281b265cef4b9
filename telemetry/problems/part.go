package problems

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/ticketing-io/ticketing/core/grouping"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// whichTime returns what comes before the cause of one among several repeats, or "" if there are no repeats.
func (p Part) whichTime() string {
	main := p.main()
	isRepeat := func(e *Episode) bool { return e != main && (e.Pattern == main.Pattern || !e.isNear(main)) }
	isLater := func(e *Episode) bool { return isRepeat(e) && e.To > main.To }
	isDescribedInPart := main.Fact != nil && main.Fact.Unit != "" && main.From < main.Fact.Since-margin
	sum, _ := p.total()
	switch {
	case slices.ContainsFunc(p, isLater):
		return fmt.Sprintf("Worst time (%d of %d): ", main.size(), sum.N)
	case slices.ContainsFunc(p, isRepeat), isDescribedInPart:
		return LastTime
	}
	return ""
}

// code returns the Description.Code of the episode's row.
func (e *Episode) code() string {
	switch {
	case e.Symptom == JobAlert:
		return AlertCode(jobs.State(e.Cause.Reason))
	case e.Symptom.IsOfJob():
		return string(e.Symptom)
	}
	return ""
}

// AlertCode returns the Description.Code of a row about a job's state.
func AlertCode(state jobs.State) string { return "job_" + string(state) }

// Fact describes the episodes of one symptom. The repeats of a detector's finding share the sentences of the last.
func (p Part) Fact() Fact {
	if p[0].Fact != nil {
		return *p[0].Fact
	}
	e, w := p.main(), wordings[p[0].Symptom]
	f := Fact{Admins: union(nil, e.Cause.Admin)}
	f.Kind, f.Severe, f.Neutral = w.kind, e.Symptom == Overlap, e.IsHarmless()
	f.Title, f.Code, f.Unit = p.title(), e.code(), w.unit
	f.Where, f.Who, f.Summary = FirstOf(p.places()), p.who(), strings.TrimSpace(p.Harm()+" "+p.Cause())
	f.Headline = f.Title + ": " + f.Where
	if e.Cause.Source != "" {
		f.Detail = "The lock was acquired in " + e.Cause.Source + "."
	}
	p.addLinks(&f)
	return f
}

// victims returns the names in all episodes. They begin with those that the cause is about.
func (p Part) victims() (keys, clients, programs []string) {
	for _, e := range slices.Concat(Part{p.main()}, p) {
		keys, clients, programs = union(keys, e.Keys...), union(clients, e.Clients...), union(programs, e.Programs...)
	}
	return keys, clients, programs
}

func (p Part) who() string {
	_, clients, programs := p.victims()
	switch {
	case len(clients) == 1:
		return clients[0]
	case len(programs) == maxNames:
		return "many programs"
	}
	return FirstOf(programs)
}

// names returns the keys or patterns, and the programs, of the victims and of the cause.
func (p Part) names() (keys, programs []string) {
	keys, _, programs = p.victims()
	if places := p.places(); p[0].Fact == nil && (len(keys) == maxNames || len(places) > 1) {
		keys = places[:min(len(places), maxEpisodes)]
	}
	c := &p.main().Cause
	programs = Union(programs, c.Program)
	for _, link := range c.Chain {
		keys, programs = Union(keys, link.WaitsFor), Union(programs, link.Program)
	}
	switch c.Kind {
	case ByClient:
		programs = Union(programs, grouping.Program(c.OtherClient))
	case KeyChanged:
		keys = Union(keys, c.Key)
	}
	return keys, programs
}

// addLinks adds the pages that have the evidence, the best first.
func (p Part) addLinks(f *Fact) {
	e, places := p.main(), p.places()
	c := &e.Cause
	key := e.Pattern
	if len(e.Keys) > 0 {
		key = e.Keys[0]
	}
	if c.Key != "" && !grouping.IsPattern(c.Key) && len(c.Chain) == 0 {
		key = c.Key
	}
	holders := evidenceLink(e.Span, "Show who held the key", "key", "key", key)
	ofPattern := evidenceLink(e.Span, "Show the requests", "requests", "pattern", e.Pattern)
	switch {
	case e.Symptom.IsOfJob():
		f.Links = []PageLink{evidenceLink(e.Span, "Show the job", "job", "key", key)}
	case c.Key != "", e.Symptom == Lost:
		f.Links = []PageLink{holders, ofPattern}
	default:
		f.Links = []PageLink{ofPattern, holders}
	}
	if e.Symptom == FailedRun {
		f.Run = Run{Key: key, Token: c.Token}
		token := strconv.FormatUint(c.Token, 10)
		f.Links = append(f.Links, newLink("Show the run", "run", "key", key, "token", token))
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
		f.LinkTo(p.Span(), "Show the history", "history", filter...)
		return
	}
	f.Link = f.Links[0]
}

// historyTopics has the filter of the page History for the symptoms whose events it lists.
var historyTopics = map[Symptom]string{
	Overlap: "lost", Lost: "lost", Revoked: "lost,action", FailedRun: "failure", Rejected: "rejection", Wait: "wait",
}
