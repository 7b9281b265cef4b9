package finding

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/telemetry/problems"
)

// List has findings in the order in which the health and the attention show them.
type List []Finding

// Where returns the findings for which a test is true.
func (l List) Where(isWanted func(*Finding) bool) (wanted List) {
	for i := range l {
		if isWanted(&l[i]) {
			wanted = append(wanted, l[i])
		}
	}
	return wanted
}

// Has reports whether a test is true for any finding.
func (l List) Has(isWanted func(*Finding) bool) bool { return l.Where(isWanted) != nil }

// State returns the state of the health.
func (l List) State() string {
	switch {
	case l.Has(func(f *Finding) bool { return f.Kind.Level == Unavailable }):
		return apitypes.StateUnavailable
	case l.Has((*Finding).IsProblem):
		return apitypes.StateDegraded
	}
	return apitypes.StateHealthy
}

// IsProblem reports whether the finding changes the health's state.
func (f *Finding) IsProblem() bool { return f.Kind.Level >= Deadlocked }

// Health returns the findings as the API's health.
func (l List) Health() apitypes.Health {
	h := apitypes.Health{State: l.State(), Problems: []apitypes.Notice{}}
	for i := range l {
		f := &l[i]
		switch {
		case f.IsProblem():
			h.Problems = append(h.Problems, f.Notice())
		case f.Kind.Level == Warning:
			h.Warnings = append(h.Warnings, f.Notice())
		case f.Kind.Level == Advisory:
			h.Advisories = append(h.Advisories, f.Notice())
		}
		if f.Kind.Level == Deadlocked {
			d := apitypes.Deadlock{Notice: f.Notice(), Key: f.Keys[0], Token: strconv.FormatUint(f.Token, 10)}
			d.Client = new(writer).text(f.Facts["holder"])
			h.Deadlocks = append(h.Deadlocks, d)
		}
	}
	return h
}

// AllowsRestart tells a command whether the next node may be restarted: the servers are healthy, apart from problems
// that a restart neither causes nor makes worse. It goes by the released codes, so the server can have any version.
func AllowsRestart(h apitypes.Health) bool {
	harmless := len(h.Deadlocks)
	for _, p := range h.Problems {
		if slices.ContainsFunc(table, func(k *Kind) bool { return k.AllowsRestart && k.Code == p.Kind }) {
			harmless++
		}
	}
	grants := h.State == apitypes.StateHealthy || h.State == apitypes.StateDegraded
	return grants && harmless == len(h.Problems)
}

// Notice returns the finding in words.
func (f *Finding) Notice() apitypes.Notice {
	words := f.Words()
	exact := func(w *writer) apitypes.Notice {
		hint := w.fill(strings.ReplaceAll(words.Advice, "`", ""))
		return apitypes.Notice{Kind: f.Kind.Code, Message: w.fill(words.Prefix + words.Says), Hint: hint}
	}
	w, plain := writer{facts: f.Facts}, writer{facts: f.Facts, isPlain: true}
	n := exact(&w)
	n.Name, n.Topic, n.Title = f.Name(), words.Topic, f.Title()
	n.Summary, n.Advice = plain.sentence(words.Says), plain.steps(words.Advice)
	n.Detail = strings.Join(plain.originals, ": ")
	if w.wasPrivate {
		n.WithoutKeys = new(exact(&writer{facts: f.Facts, hidesKeys: true}))
	}
	return n
}

// Title returns the finding's title.
func (f *Finding) Title() string { return (&writer{facts: f.Facts}).fill(f.Words().Title) }

// Sentences returns the finding and its effects in plain words. A group of jobs begins with its headline.
func (f *Finding) Sentences() (list []string) {
	if f.Kind.About == OfJobs {
		list = append(list, problems.Capitalized(f.Headline)+".")
	}
	for _, line := range append(List{*f}, f.Effects...) {
		list = append(list, (&writer{facts: line.Facts, isPlain: true}).sentence(line.Words().Says))
	}
	return list
}

// Concern returns the finding and its effects as an item of the attention.
func (f *Finding) Concern() apitypes.Concern {
	w := writer{facts: f.Facts}
	c := apitypes.Concern{
		Kind: f.Kind.Group, Label: w.fill(cmp.Or(f.Words().Label, f.Kind.Group)), Severe: f.IsSevere(), Key: f.Key(),
		Links: f.Links, Stop: f.Stop, Pause: f.Pause, Sources: f.Sources,
		Headline: f.Headline, Commands: f.Commands, Incident: f.Incident,
	}
	for _, line := range append(List{*f}, f.Effects...) {
		n := line.Notice()
		n.WithoutKeys = nil // a support archive has no items
		c.Lines = append(c.Lines, n)
	}
	return c
}
