package background

import (
	"math"

	"golang.org/x/sys/unix"
)

// executable returns a path that leads to this program, even if an upgrade has replaced its file.
func executable() (string, error) { return "/proc/self/exe", nil }

// closeInheritedOnExec keeps inherited descriptors, such as the lock of flock(1), from later children.
func closeInheritedOnExec() error {
	err := unix.CloseRange(firstInherited, math.MaxUint32, unix.CLOSE_RANGE_CLOEXEC)
	if err != nil { // before Linux 5.11
		return closeListedOnExec("/proc/self/fd")
	}
	return nil
}
