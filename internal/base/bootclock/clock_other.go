//go:build !linux && !darwin

package bootclock

import "time"

// Now returns 0, because it is only implemented on Linux and macOS.
func Now() time.Duration { return 0 }

// Suspended returns 0, because it is only implemented on Linux.
func Suspended() time.Duration { return 0 }
