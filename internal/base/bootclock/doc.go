// Package bootclock reads a clock that continues while the machine is suspended. Go's monotonic clock
// stops then, but leases do not.
package bootclock
