package bootclock

import (
	"testing"

	"golang.org/x/sys/unix"
)

func TestNowIsTheTimeAwakePlusTheTimeSuspended(t *testing.T) {
	sum := read(unix.CLOCK_MONOTONIC) + Suspended()
	if now := Now(); sum <= 0 || now < sum {
		t.Errorf("Now() = %v, but awake and suspended time were %v before", now, sum)
	}
}
