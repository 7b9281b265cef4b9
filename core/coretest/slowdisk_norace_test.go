//go:build !race

package coretest

import (
	"testing"
	"time"
)

// The figure is that of docs/reference/limits.md. The race detector would make this test too slow.
func TestTensOfThousandsOfLocksSurviveASlowDisk(t *testing.T) {
	keepLocks(t, 1, 30000, 100*time.Millisecond, 2*renewAfter+time.Second)
}
