//go:build race

package testenv

import "testing"

// Otherwise "make race" would check no process that a test starts, and still pass.
func TestTheRaceDetectorIsRecognized(t *testing.T) {
	if !hasRaceDetector() {
		t.Error("the build information doesn't show the race detector")
	}
}
