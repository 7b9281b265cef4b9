package jobs

import (
	"fmt"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// Alerting reports whether somebody must be told about a job. It is the one rule for the webhook, the metrics and the health.
func Alerting(j *lock.Job, now time.Time) bool { return alerts(j, StateOf(j, now), now) }

// alerts is Alerting for a job whose state is known.
func alerts(_ *lock.Job, state State, _ time.Time) bool { return state.Bad() }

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
		if alerts(j, state, now) {
			sum.Alerting++
			sum.States[state]++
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
