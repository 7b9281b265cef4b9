package period

import "time"

// The range of default leases. The longest outlasts an ordinary reboot of a single server.
const (
	ShortestLease = 15 * time.Second
	LongestLease  = 120 * time.Second
)

// leasesInInterval leaves most of an interval to the host that takes over from a dead one.
const leasesInInterval = 4

// Lease returns the default lease of a job with a schedule or with a period of the length oncePer: a quarter of its
// interval in whole seconds, from ShortestLease to LongestLease. A schedule's interval is its ShortestGap, because the
// lease is chosen before a server has answered. Without either, Lease returns ShortestLease.
func Lease(schedule string, oncePer time.Duration) time.Duration {
	interval := oncePer
	if schedule != "" {
		interval = ShortestGap(schedule)
	}
	share := (interval / leasesInInterval).Truncate(time.Second)
	return min(max(share, ShortestLease), LongestLease)
}
