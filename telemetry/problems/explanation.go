package problems

import (
	"cmp"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/core/grouping"
	"github.com/ticketing-io/ticketing/internal/base/units"
)

// Explanation is what a problem's page shows beyond its row. admin/api/openapi.yaml describes its fields.
type Explanation struct {
	Symptom    Symptom      `json:"symptom"`
	Measure    Measure      `json:"measure,omitempty"`
	Harm       string       `json:"harm"`
	Cause      string       `json:"cause"`
	Present    []string     `json:"present,omitempty"`
	Advice     string       `json:"advice,omitempty"`
	Culprit    Culprit      `json:"culprit"`
	Also       []Share      `json:"also,omitempty"`
	Comparison *Comparison  `json:"comparison,omitempty"`
	Chain      []Link       `json:"chain,omitempty"`
	Pattern    string       `json:"pattern"`
	Last       units.Span   `json:"last"`
	Explained  units.Span   `json:"explained"`
	Times      []units.Span `json:"times"`
	Counts     []Count      `json:"counts"`
	Keys       []string     `json:"keys,omitempty"`
	Clients    []string     `json:"clients,omitempty"`
	Effects    []Effect     `json:"effects,omitempty"`
	Others     []Other      `json:"others,omitempty"`
}

// Comparison has the figures that support a cause.
type Comparison struct {
	Title string `json:"title"`
	Bars  []Bar  `json:"bars"`
}

// Bar is one figure of a Comparison.
type Bar struct {
	Label    string  `json:"label"`
	Value    float64 `json:"value"`
	Text     string  `json:"text"`
	IsBlamed bool    `json:"blamed,omitempty"`
}

// Effect is a lesser symptom of a problem.
type Effect struct {
	Title string `json:"title"`
	Where string `json:"where"`
	Text  string `json:"text"`
}

var measureTitles = map[Measure]string{
	HoldTime: "Hold time", Rate: "Requests", ErrorShare: "Holds that ended in an error",
	LeaseTime: "Lease", CoolTime: "Cooldown",
}

// Explanation describes the whole problem.
func (p *Problem) Explanation(now units.Millis) Explanation {
	main, e := p.Parts[0], p.Main()
	x := Explanation{
		Advice: p.Advice(), Culprit: e.Cause.Culprit, Chain: e.Cause.Chain, Comparison: e.Cause.comparison(),
		Effects: p.effects(), Symptom: e.Symptom, Measure: e.Cause.Measure, Also: e.Cause.Also, Counts: main.Counts(),
	}
	x.Keys, x.Clients, _ = main.victims()
	for _, one := range where(main, func(e *Episode) bool { return e.Fact == nil || len(e.Counts) == 0 }) {
		x.Times = append(x.Times, one.Span)
	}
	for _, c := range x.Counts { // a fact's span includes the pauses between its occurrences
		x.Times = append(x.Times, c.Span)
	}
	x.Times = units.United(x.Times, margin)
	x.Last, x.Explained = lastOf(x.Times), lastOf(x.Times)

	if f := e.Fact; f != nil {
		x.Harm, x.Cause, x.Advice = f.Headline+".", cmp.Or(f.Detail, f.Summary), f.advice()
		if f.Neutral { // its headline only repeats its title, and its detail may leave out its summary
			x.Harm, x.Cause = "", f.Summary+" "+strings.TrimSpace(strings.TrimPrefix(f.Detail, f.Summary))
		}
		x.Cause = strings.TrimSpace(main.whichTime() + x.Cause + " " + p.sequel(now))
	} else {
		x.Harm, x.Cause, x.Pattern = main.Harm(), main.Cause(), e.Pattern
		x.Explained = x.Times[max(0, slices.IndexFunc(x.Times, e.Overlaps))]
		if ongoing := p.stillHappening(now); ongoing != "" && ongoing == p.sequel(now) {
			x.Cause += " " + ongoing
			x.Effects = where(x.Effects, func(effect Effect) bool { return !strings.Contains(ongoing, effect.Text) })
		}
	}
	return x
}

// Onset returns when the culprit began what led to the harm: its hold, or the silence before it lost its lock.
// If a stored episode lacks that time, it is estimated, and then rather too early.
func (e *Episode) Onset() units.Millis {
	c := &e.Cause
	switch {
	case c.Since != 0:
		return min(e.From, c.Since)
	case c.Kind == LongHold:
		return min(e.From, e.To-units.Millis(c.Is))
	}
	return e.From - c.Lease
}

// Suspect returns the client whose logs show the cause best, or "".
// A stored episode may have no example of a program's clients, unless the program harmed itself.
func (e *Episode) Suspect() string {
	c := &e.Cause
	own := where(e.Clients, func(client string) bool { return c.Program == "" || grouping.Program(client) == c.Program })
	return cmp.Or(c.Client, c.Example, cmp.Or(own...))
}

// effects describes the lesser symptoms and the changed settings.
// It gives their cause only if that isn't the problem's.
func (p *Problem) effects() (list []Effect) {
	main, _ := p.Parts[0].total()
	for _, part := range p.Parts[1:] {
		if f := part[0].Fact; f != nil {
			list = append(list, Effect{f.Title, f.Where, f.Headline + ". " + f.Detail})
			continue
		}
		effect, isOfFault := Effect{part.title(), FirstOf(part.places()), part.Harm()}, p.Main().Fact != nil
		if part[0].causeID() != p.Main().causeID() && !isOfFault {
			effect.Text = strings.TrimSpace(effect.Text + " " + part.Cause())
		}
		sum, _ := part.total()
		isCounted := part[0].Symptom == Lost && (isOfFault || p.Main().Symptom == Overlap && sum.N == main.N)
		isContext := part[0].Symptom == SettingChanged && part[0].Cause.Measure != p.Main().Cause.Measure
		isItsAlert := part[0].Symptom == JobAlert
		if isContext || !part[0].IsHarmless() && !isCounted && !isItsAlert {
			list = append(list, effect)
		}
	}
	return list
}

func (c *Cause) comparison() *Comparison {
	if measureTitles[c.Measure] == "" {
		return nil
	}
	bar := func(label string, value float64) Bar {
		return Bar{Label: label, Value: value, Text: c.Measure.Text(value)}
	}
	blamed := bar(c.who(), c.Is)
	switch {
	case c.Measure == Rate:
		blamed.Label = "During the problem"
	case c.Rollout != 0 && c.Client == "":
		blamed.Label = "The new version"
	}
	blamed.IsBlamed = true
	bars := []Bar{blamed}
	switch {
	case c.Others > 0 && c.isOfBlocker():
		bars = append(bars, bar("The waiters' own holds", c.Others))
	case c.Others > 0:
		bars = append(bars, bar("Its other clients meanwhile", c.Others))
	}
	if c.Was > 0 {
		bars = append(bars, bar("Before the problem", c.Was))
	}
	if len(bars) == 1 {
		return nil
	}
	return &Comparison{measureTitles[c.Measure], bars}
}
