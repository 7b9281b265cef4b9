package schedule

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// Kubernetes reads a schedule with ParseStandard of robfig/cron v3. This file spells its meaning for Debian's cron.

// InKubernetes returns the schedule that Kubernetes reads from the same text, or nil if it has the same days.
// Its String means those days in both Kubernetes and Debian's cron.
func (s *Schedule) InKubernetes() *Schedule {
	lines := slices.Clone(s.lines)
	for i, l := range s.lines {
		columns := withKubernetesDays(l.columns)
		if slices.Equal(columns, l.columns) { // the server asks for each start, and parsing is slow
			continue
		}
		other, err := lineOf(columns)
		if err == nil && other.sets() != l.sets() {
			lines[i] = other
		}
	}
	if slices.Equal(lines, s.lines) {
		return nil
	}
	return newSchedule(lines, s.zone)
}

// withKubernetesDays returns the fields in which Debian's cron finds the days that Kubernetes finds in columns.
// Both need the two day fields to match if one has a star. Cron looks for it at the start of the field.
// Kubernetes looks anywhere in the list, but only for a star without a step.
func withKubernetesDays(columns []string) []string {
	spelled := slices.Clone(columns)
	for i, f := range map[int]field{2: dayOfMonth, 4: dayOfWeek} {
		hasStar, valid := false, true
		for part := range strings.SplitSeq(columns[i], ",") {
			_, _, step, err := f.rangeOf(part)
			hasStar = hasStar || strings.HasPrefix(part, "*") && step == 1
			valid = valid && err == nil
		}
		switch {
		case !valid: // it stays, for the error
		case hasStar:
			spelled[i] = "*"
		default:
			spelled[i] = strings.ReplaceAll(columns[i], "*", fmt.Sprintf("%d-%d", f.min, f.lastInKubernetes()))
		}
	}
	return spelled
}

// lastInKubernetes is the end of a step without a range. There, Sunday is only 0, so 1/2 leaves it out.
func (f field) lastInKubernetes() int {
	if f.name == dayOfWeek.name {
		return 6
	}
	return f.max
}

// plusSign matches the sign of a number in a part of a list.
var plusSign = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`(^|[-/])\+([0-9])`) })

// withoutKubernetesForms returns fields with the same values, in the grammar of Debian's cron. It leaves
// the errors to lineOf.
func withoutKubernetesForms(columns []string) []string {
	spelled := make([]string, len(columns))
	for i, f := range fields {
		var list []string
		for part := range strings.SplitSeq(columns[i], ",") {
			if part != "" {
				list = append(list, f.withoutKubernetesForm(part))
			}
		}
		spelled[i] = strings.Join(list, ",")
	}
	return spelled
}

func (f field) withoutKubernetesForm(part string) string {
	unsigned := plusSign().ReplaceAllString(part, "$1$2")
	span, step, hasStep := strings.Cut(unsigned, "/")
	first, _, isRange := strings.Cut(span, "-")
	switch {
	case first == "*" || first == "?": // Kubernetes ignores the end of a range that starts so
		span = "*"
	case hasStep && !isRange:
		span += "-" + strconv.Itoa(f.lastInKubernetes())
	}
	if hasStep {
		return span + "/" + step
	}
	return span
}

// adviseOnKubernetes adds a spelling to the error of fields that have usable days only in Kubernetes.
func adviseOnKubernetes(problem error, columns []string) error {
	other, err := lineOf(withKubernetesDays(columns))
	if err != nil {
		return problem
	}
	return fmt.Errorf("%w. Kubernetes reads other days from it: for those, write '%s'", problem, other.text)
}
