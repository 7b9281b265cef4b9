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
	problems, named, harmless, listed   int // only of those that leave a trace
	noTrace                             int
	rows, neutral                       int
	healthy, clean, withoutProblem      int
	wrongBlame, wrongCounts, wrongTense int
	checked, unchecked                  int
}

func (t *totals) add(v *verdict) {
	for _, f := range v.Findings {
		t.addFinding(f)
	}
	t.rows += v.Rows
	t.neutral += v.Neutral
	t.healthy += oneIf(v.IsHealthy)
	t.clean += oneIf(v.IsClean)
	t.withoutProblem += oneIf(v.IsHealthy && v.Rows == v.Neutral)
	t.wrongBlame += len(v.WrongBlame)
	t.wrongCounts += len(v.WrongCounts)
	t.wrongTense += len(v.WrongTense)
	t.checked += v.CheckedCounts
	t.unchecked += v.UncheckedCounts
}

func (t *totals) addFinding(f finding) {
	if f.NoTrace {
		t.noTrace++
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

func percent(part, whole int) string {
	return fmt.Sprintf("%d of %d (%.0f %%)", part, whole, 100*float64(part)/float64(max(1, whole)))
}

// writeReport writes a line for each workload, and then the totals.
func writeReport(w io.Writer, verdicts []verdict) {
	var sum totals
	var order []string
	byWorkload := map[string]*totals{}
	for i := range verdicts {
		v := &verdicts[i]
		if byWorkload[v.Workload] == nil {
			byWorkload[v.Workload] = new(totals)
			order = append(order, v.Workload)
		}
		byWorkload[v.Workload].add(v)
		sum.add(v)
	}

	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "workload\tnamed\tlisted\tclean\trows\tneutral\twrong blame\twrong counts\twrong tense")
	for _, name := range order {
		t := byWorkload[name]
		causes := fraction(t.named, t.problems)
		if t.problems == 0 && t.noTrace > 0 {
			causes = "no trace"
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%d\t%d\t%d\t%s\t%d\n", name, causes, fraction(t.listed, t.problems),
			fraction(t.clean, t.healthy), t.rows, t.neutral,
			t.wrongBlame, fraction(t.wrongCounts, t.checked), t.wrongTense)
	}
	table.Flush()

	fmt.Fprintf(w, "\ncauses named: %s, %d of them only in a neutral row\n",
		percent(sum.named, sum.problems), sum.harmless)
	fmt.Fprintf(w, "problems listed: %s; %d more leave no trace\n", percent(sum.listed, sum.problems), sum.noTrace)
	fmt.Fprintf(w, "rows: %d, of which %d are neutral\n", sum.rows, sum.neutral)
	fmt.Fprintf(w, "healthy workloads that are clean: %s; with at most neutral rows: %s\n",
		percent(sum.clean, sum.healthy), percent(sum.withoutProblem, sum.healthy))
	fmt.Fprintf(w, "rows with wrong blame: %d\n", sum.wrongBlame)
	fmt.Fprintf(w, "rows with a wrong count: %s; the counts of %d more can't be checked\n",
		percent(sum.wrongCounts, sum.checked), sum.unchecked)
	fmt.Fprintf(w, "wrong tense: %d\n", sum.wrongTense)
}

// writeComparison lists the causes that only an earlier run has named, for the workloads and seeds that both have.
func writeComparison(w io.Writer, earlier, verdicts []verdict) {
	var compared, earlierRows, rows, losses int
	for _, v := range verdicts {
		at := slices.IndexFunc(earlier, func(e verdict) bool { return e.Workload == v.Workload && e.Seed == v.Seed })
		if at < 0 {
			continue
		}
		compared++
		earlierRows += earlier[at].Rows
		rows += v.Rows
		for _, before := range earlier[at].Findings {
			isStillNamed := func(f finding) bool { return f.Story == before.Story && f.Grade == named }
			if before.Grade == named && !slices.ContainsFunc(v.Findings, isStillNamed) {
				losses++
				fmt.Fprintf(w, "no longer named: %s in %s, seed %d\n", before.Story, v.Workload, v.Seed)
			}
		}
	}
	fmt.Fprintf(w, "in %d compared runs, %d causes are no longer named, and there are %d rows instead of %d\n",
		compared, losses, rows, earlierRows)
}

// writeDetails writes what a person needs to check a verdict.
func writeDetails(w io.Writer, o *outcome, v *verdict) {
	fmt.Fprintf(w, "\n== %s, seed %d\n", v.Workload, v.Seed)
	for i, t := range o.truths {
		fmt.Fprintf(w, "%s: %s\n", v.Findings[i].Grade, t)
	}
	for _, r := range o.rows {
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
		fmt.Fprintf(w, "  [%s] %s | %s | %s | %s | %d %s\n      %s\n", state, r.Title, r.Where, r.Who, r.span(o.readAt),
			r.Count, r.Unit, r.Summary)
		if r.Detail != "" {
			fmt.Fprintf(w, "      %q\n", r.Detail)
		}
	}
	for _, mistake := range slices.Concat(v.WrongBlame, v.WrongCounts, v.WrongTense) {
		fmt.Fprintf(w, "  wrong: %s\n", mistake)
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
