package node

import (
	"testing"
	"time"
)

// SetReleasesWait sets how long Drain waits for releases, until the end of a test that is not parallel.
func SetReleasesWait(t *testing.T, d time.Duration) {
	idle, most := releasesIdle, maxReleasesWait
	releasesIdle, maxReleasesWait = d, d
	t.Cleanup(func() { releasesIdle, maxReleasesWait = idle, most })
}
