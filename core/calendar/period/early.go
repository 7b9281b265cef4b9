package period

import "time"

// MaxEarly is the largest result of EarlyBy.
const MaxEarly = time.Minute

// EarlyBy returns how long before a period a start counts as early for it. gap is the length of the period before.
//
// The lock table has its own copy of this rule, which must not change, because it replays old logs.
func EarlyBy(gap time.Duration) time.Duration { return min(MaxEarly, gap/10) }
