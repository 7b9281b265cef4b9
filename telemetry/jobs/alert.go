package jobs

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/ticketing-io/ticketing/core/lock"
)

// problems returns the Problem and Slow of a Status.
func problems(j *lock.Job, state State, now *Clock) (State, bool) {
	if !state.Bad() {
		return "", false
	}
	canBeTolerated := state == Late || state == Failing || state == Missed
	tolerated := canBeTolerated && isTolerated(j, tolerance{below: j.AlertAfter}, now)
	switch {
	case tolerated && inConflict(j, now):
		state = Conflict
	case tolerated, state == Slow:
		state = ""
	}
	return state, isSlow(j, now)
}

// Alerts sums up the jobs that raise an alert. It names no keys.
type Alerts struct {
	Alerting int    `json:"alerting"`
	States   Counts `json:"states"`
	Message  string `json:"message"`
}

// Survey counts all jobs by their state, and sums up those that raise an alert. The sum is nil if none does.
func Survey(list []*Status) (Counts, *Alerts) {
	all, sum := Count(list), Alerts{States: Counts{}}
	for _, s := range list {
		if s.Alerting() {
			sum.Alerting++
			sum.States[cmp.Or(s.Problem, Slow)]++
		}
	}
	if sum.Alerting == 0 {
		return all, nil
	}

	var parts []string
	for _, state := range badStates {
		if sum.States[state] > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", sum.States[state], state.Words()))
		}
	}
	subject := "1 job needs"
	if sum.Alerting > 1 {
		subject = fmt.Sprintf("%d jobs need", sum.Alerting)
	}
	sum.Message = subject + " attention (" + strings.Join(parts, ", ") + ")"
	return all, &sum
}
