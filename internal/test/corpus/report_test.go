package corpus

import (
	"fmt"
	"io"
	"slices"
	"text/tabwriter"
	"time"
)

// totals adds up verdicts.
type totals struct {
	plays                             int
	problems, named, harmless, listed int // only of those that leave a trace
	rows, neutral                     int
	healthy, clean                    int
	wrong                             map[law]int // the plays in which a law was broken
	wrongAlerts                       int
	checked, unchecked                int
}

func totalsOf(verdicts []verdict, isWanted func(*verdict) bool) totals {
	t := totals{wrong: map[law]int{}}
	for i := range verdicts {
		if isWanted(&verdicts[i]) {
			t.add(&verdicts[i])
		}
	}
	return t
}

func (t *totals) add(v *verdict) {
	for _, f := range v.Findings {
		t.addFinding(f)
	}
	t.plays++
	t.rows += v.Rows
	t.neutral += v.Neutral
	t.healthy += oneIf(v.IsHealthy)
	t.clean += oneIf(v.IsClean)
	for _, l := range laws {
		t.wrong[l] += oneIf(len(v.mistakesAgainst(l)) > 0)
	}
	t.wrongAlerts += oneIf(slices.ContainsFunc(v.Mistakes, func(m mistake) bool { return m.OfAlert }))
	t.checked += v.CheckedCounts
	t.unchecked += v.UncheckedCounts
}

// mistakesAgainst leaves out the open alerts.
func (v *verdict) mistakesAgainst(l law) []mistake {
	return slices.DeleteFunc(slices.Clone(v.Mistakes), func(m mistake) bool { return m.Law != l || m.OfAlert })
}

func (v *verdict) name() string {
	return fmt.Sprintf("%s/%s, seed %d", v.Workload, v.Disturbance, v.Seed)
}

func (t *totals) addFinding(f finding) {
	if f.NoTrace {
		return
	}
	t.problems++
	t.named += oneIf(f.Grade == named)
	t.harmless += oneIf(f.Harmless)
	t.listed += oneIf(f.Grade != unlisted)
}

func oneIf(isTrue bool) int {
	if isTrue {
		return 1
	}
	return 0
}

func fraction(part, whole int) string {
	if whole == 0 {
		return "-"
	}
	return fmt.Sprintf("%d/%d", part, whole)
}

// writeReport writes each shortcoming, and then the totals.
func writeReport(w io.Writer, verdicts []verdict) {
	for i := range verdicts {
		for _, m := range verdicts[i].shortcomings() {
			fmt.Fprintf(w, "%s: %s\n", verdicts[i].name(), m)
		}
	}
	writeTotals(w, verdicts)
}

// shortcomings returns the mistakes, and the aims that were missed.
func (v *verdict) shortcomings() (list []mistake) {
	for _, f := range v.Findings {
		if f.Grade != named && !f.NoTrace {
			list = append(list, mistake{Law: namedCause, Text: fmt.Sprintf("the cause of %s isn't named (%s)", f.Story, f.Grade)})
		}
	}
	if v.IsHealthy && !v.IsClean {
		list = append(list, mistake{Law: cleanList, Text: "a healthy workload has a row"})
	}
	return append(list, v.Mistakes...)
}

func (m mistake) String() string {
	text := fmt.Sprintf("wrong %s: %s", m.Law, m.Text)
	if m.OfAlert {
		text += " (an open alert)"
	}
	return text
}

// writeTotals writes a line for each disturbance, and one for all of them.
func writeTotals(w io.Writer, verdicts []verdict) {
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "\n\tplays\tnamed\tonly neutral\tlisted\tclean\trows\tneutral\tchecked figures\t"+
		"wrong cause\twrong number\twrong tense\twrong link\twrong alert")
	write := func(name string, isWanted func(*verdict) bool) {
		t := totalsOf(verdicts, isWanted)
		if t.plays == 0 {
			return
		}
		fmt.Fprintf(table, "%s\t%d\t%s\t%d\t%d\t%s\t%d\t%d\t%s\t", name, t.plays, fraction(t.named, t.problems),
			t.harmless, t.listed, fraction(t.clean, t.healthy), t.rows, t.neutral,
			fraction(t.checked, t.checked+t.unchecked))
		for _, l := range laws {
			fmt.Fprintf(table, "%d\t", t.wrong[l])
		}
		fmt.Fprintln(table, t.wrongAlerts)
	}
	write("undisturbed", func(v *verdict) bool { return v.Disturbance == undisturbed.name })
	write("disturbed", func(v *verdict) bool { return v.Disturbance != undisturbed.name })
	for _, d := range disturbances {
		write("  "+d.name, func(v *verdict) bool { return v.Disturbance == d.name })
	}
	table.Flush()
}

// writeComparison writes the totals of an earlier run, and the causes that only that run has named. It considers only
// the plays that both runs have.
func writeComparison(w io.Writer, earlier, verdicts []verdict) {
	var shared []verdict
	for _, v := range verdicts {
		at := slices.IndexFunc(earlier, func(e verdict) bool { return e.name() == v.name() })
		if at < 0 {
			continue
		}
		shared = append(shared, earlier[at])
		for _, before := range earlier[at].Findings {
			isStillNamed := func(f finding) bool { return f.Story == before.Story && f.Grade == named }
			if before.Grade == named && !slices.ContainsFunc(v.Findings, isStillNamed) {
				fmt.Fprintf(w, "no longer named: %s in %s\n", before.Story, v.name())
			}
		}
	}
	fmt.Fprintf(w, "\nThe saved run has %d of these %d plays:\n", len(shared), len(verdicts))
	writeTotals(w, shared)
}

// writeDetails writes what a person needs to check a verdict.
func writeDetails(w io.Writer, o *outcome, v *verdict) {
	fmt.Fprintf(w, "\n== %s\n", v.name())
	for i, t := range o.truths {
		fmt.Fprintf(w, "%s: %s\n", v.Findings[i].Grade, t)
	}
	if o.added != nil {
		fmt.Fprintf(w, "disturbed by: %s\n", o.added)
	}
	for _, one := range append(slices.Clone(o.earlier), o.reading) {
		fmt.Fprintf(w, "read at %s\n", one.readAt.UTC().Format(time.TimeOnly))
		for i := range one.rows {
			writeRow(w, &one.rows[i], one.readAt)
		}
	}
	for _, m := range v.shortcomings() {
		fmt.Fprintln(w, m)
	}
}

func writeRow(w io.Writer, r *row, now time.Time) {
	state := "problem"
	if r.Neutral {
		state = "neutral"
	}
	if r.Current {
		state += ", now"
	}
	if r.AtLeast {
		state += ", at least"
	}
	fmt.Fprintf(w, "  [%s] %s | %s | %s | %s | %d %s | %s\n      %s\n", state, r.Title, r.Where, r.Who, r.span(now),
		r.Count, r.Unit, r.ID, r.Summary)
	if r.Detail != "" {
		fmt.Fprintf(w, "      %q\n", r.Detail)
	}
}

func (s span) String() string {
	return s.from.UTC().Format(time.TimeOnly) + "-" + s.to.UTC().Format(time.TimeOnly)
}

func (t *truth) String() string {
	var victims, parts []string
	for _, h := range t.harms {
		if !slices.Contains(victims, h.pod.program.word) {
			victims = append(victims, h.pod.program.word)
		}
	}
	for _, m := range t.cause.mechanisms {
		parts = append(parts, m.name)
	}
	for _, p := range t.cause.programs {
		parts = append(parts, p.word)
	}
	for _, p := range t.cause.pods {
		parts = append(parts, p.host)
	}
	parts = append(parts, t.cause.keys...)
	return fmt.Sprintf("%s, %s: %d %s of %v, caused by %q", t.story, t.span(), len(t.harms), t.symptom,
		victims, parts)
}
