package jobs

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// Alerting reports whether a job needs attention, as the health and the lists show it. Judge decides whether that is worth a page.
func Alerting(j *lock.Job, now time.Time) bool {
	state, slow := Problems(j, now)
	return state != "" || slow
}

// Problems returns why a job raises an alert: a bad state other than Slow, or "", and whether its run is too long.
// A pause hides both. The job's AlertAfter only delays the alerts for periods without a success.
func Problems(j *lock.Job, now time.Time) (state State, slow bool) {
	return problems(j, StateOf(j, now), now)
}

func problems(j *lock.Job, state State, now time.Time) (State, bool) {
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
	return state, IsSlow(j, now)
}

// Alerts sums up the jobs that raise an alert. It names no keys.
type Alerts struct {
	Alerting int    `json:"alerting"`
	States   Counts `json:"states"`
	Message  string `json:"message"`
}

// Survey counts all jobs by their state, and sums up those that raise an alert. The sum is nil if none does.
func Survey(list []*lock.Job, now time.Time) (Counts, *Alerts) {
	all, sum := Count(nil, now), Alerts{States: Counts{}}
	for _, j := range list {
		state := StateOf(j, now)
		all[state]++
		problem, slow := problems(j, state, now)
		if problem != "" || slow {
			sum.Alerting++
			sum.States[cmp.Or(problem, Slow)]++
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
