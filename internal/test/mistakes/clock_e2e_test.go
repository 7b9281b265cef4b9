//go:build e2e && unix

package mistakes

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/testcluster"
)

// A test can't set the clock of a process. So the lead comes from the file that a server with a fast clock leaves.
func TestTokensAheadOfTheClockAreShownAndSurviveADiscard(t *testing.T) {
	t.Parallel()
	const step = 1 << 28 // the unit of the time in that file
	c := testcluster.Start(t, testcluster.Options{Single: true})
	n := c.Nodes[0]
	path := filepath.Join(n.DataDir, ".granted")
	reached := time.Now().Add(9*time.Hour).UnixMicro() / step * step
	shown := "catches up at " + time.UnixMicro(reached).UTC().Format(time.DateTime)

	c.Kill()
	if err := os.WriteFile(path, fmt.Appendf(nil, "0 reached=%d\n", reached), 0o600); err != nil {
		t.Fatal(err)
	}
	c.Start()
	awaitInStatus(t, c, n, shown)
	operate(t, c, n, "status", "--strict")

	c.Kill()
	if err := os.Remove(path); err != nil { // so that the server writes its own
		t.Fatal(err)
	}
	c.Start()
	before := grantOf(t, c, "job")

	c.Kill()
	kept, errRead := os.ReadFile(path)
	if err := errors.Join(errRead, os.RemoveAll(n.DataDir), os.Mkdir(n.DataDir, 0o700), os.WriteFile(path, kept, 0o600)); err != nil {
		t.Fatal(err)
	}
	putBesideConfig(t, n, "has-served", []byte("yes\n")) // only the wait for such a sign can be waived
	n.Start()
	operate(t, c, n, "waive-grace-period", "no-lease-is-live")
	if after := grantOf(t, c, "job"); after <= before {
		t.Errorf("got the token %d after %d", after, before)
	}
	awaitInStatus(t, c, n, shown)
}
