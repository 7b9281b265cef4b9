package schedule

import (
	"slices"
	"strings"
)

// InKubernetes returns the schedule that Kubernetes reads from the same text, or nil if it has the same days.
// Its String means those days in both Kubernetes and Debian's cron.
func (s *Schedule) InKubernetes() *Schedule {
	lines := slices.Clone(s.lines)
	for i, l := range s.lines {
		other, err := parseLine(kubernetesSpelling(l.columns))
		if err == nil && other.sets() != l.sets() {
			lines[i] = other
		}
	}
	if slices.Equal(lines, s.lines) {
		return nil
	}
	return newSchedule(lines, s.zone)
}

// kubernetesSpelling returns a text in which Debian's cron finds the days that Kubernetes finds in columns.
// Cron looks for a star at the start of a day field. Kubernetes looks for one without a step, anywhere in the list.
func kubernetesSpelling(columns []string) string {
	spelled := slices.Clone(columns)
	for i, all := range map[int]string{2: "1-31", 4: "0-6"} {
		isStar := func(part string) bool {
			_, _, step, _ := fields[i].rangeOf(part)
			return strings.HasPrefix(part, "*") && step == 1
		}
		spelled[i] = strings.ReplaceAll(columns[i], "*", all)
		if slices.ContainsFunc(strings.Split(columns[i], ","), isStar) {
			spelled[i] = "*"
		}
	}
	return strings.Join(spelled, " ")
}
