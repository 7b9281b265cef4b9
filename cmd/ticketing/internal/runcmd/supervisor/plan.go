package supervisor

import "time"

// Limits for the times at which a command is ended before its lock is lost. The margin between KILL and
// the end of the lease is for the kernel: on a busy machine, a killed process may need some hundred
// milliseconds to end.
const (
	minKillMargin = 300 * time.Millisecond
	maxKillMargin = 2 * time.Second
	minKillAfter  = 100 * time.Millisecond
	endShare      = 10 // of the lease, for each of the two times
)

// Plan has the remaining time of the lease at which the command's processes receive TERM and KILL.
type Plan struct{ Term, Kill time.Duration }

// PlanFor returns the plan for a lease. killAfter is the longest time between TERM and KILL. It is
// reduced to a tenth of the lease, so that enough of the lease remains to survive an outage such as a
// change of leader.
func PlanFor(lease, killAfter time.Duration) Plan {
	kill := min(max(lease/endShare, minKillMargin), maxKillMargin)
	return Plan{Term: kill + min(killAfter, max(lease/endShare, minKillAfter)), Kill: kill}
}
