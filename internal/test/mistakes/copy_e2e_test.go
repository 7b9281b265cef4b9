//go:build e2e && unix

package mistakes

import (
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/released"
)

func TestVolumeThatReturnsAfterItsCopyHasServedStartsAGracePeriod(t *testing.T) {
	t.Parallel()
	c, n := startWithMarker(t, released.Program(t, released.Latest))
	grantOf(t, c, "invoices")
	n.Stop()
	volume := n.CopyData()

	n.Program = c.Program
	token := wantNoPause(t, c, "payroll")
	c.Kill()
	n.RevertData(volume)
	n.Start()
	awaitInStatus(t, c, n, "the data was rolled back")
	awaitInStatus(t, c, n, "no locks are granted for")
	if next := nextToken(t, c); next <= token {
		t.Errorf("the next token is %d, after %d", next, token)
	}
}

func TestRollbacksAndUpgradesDoNotLookLikeACopy(t *testing.T) {
	t.Parallel()
	c, n := startWithMarker(t, released.Program(t, released.Latest)) // only its own data can roll back to it
	n.Stop()
	n.Program = c.Program
	token := wantNoPause(t, c, "invoices")
	n.Stop()
	n.Program = released.Program(t, released.Latest)
	wantNoPause(t, c, "after-the-rollback")
	c.Kill()
	n.Program = c.Program
	wantNoPause(t, c, "after-the-upgrade")
	wantHolder(t, c, "invoices", token)
}
