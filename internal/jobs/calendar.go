package jobs

import (
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// periodsBetween counts the periods that follow the end of one, and that have ended by until.
func periodsBetween(j *lock.Job, from, until time.Time) (n int, lastEnd time.Time) {
	whole := max(0, until.Sub(from)/j.Period)
	return int(whole), from.Add(whole * j.Period)
}
