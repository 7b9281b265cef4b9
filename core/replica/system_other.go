//go:build !linux

package replica

import "time"

func nap(d time.Duration) { time.Sleep(d) }
