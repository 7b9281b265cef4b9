package deploycmd

import (
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/admincli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/core/lock"
)

func TestFinalizeSaysWhatItHasDone(t *testing.T) {
	const nothing, done = "nothing to do: all features are already enabled\n", "upgrade finalized: all features are enabled\n"
	for name, c := range map[string]struct {
		serving bool
		upgrade *apitypes.Upgrade
		want    string
	}{
		"the newest level":   {true, nil, nothing},
		"an unknown level":   {false, nil, done},
		"to a further level": {true, &apitypes.Upgrade{Target: lock.BaseLevel + 1}, done + admincli.RollbackEnded + "\n"},
	} {
		clitest.WithCluster(t, Commands, func(t *testing.T, f *clitest.FakeCluster) {
			overview := apitypes.Overview{Upgrade: c.upgrade}
			overview.Node.Serving = c.serving
			n := f.Node("a")
			n.Answers["/overview"] = overview
			r := f.Run("upgrade", "finalize", "--node", "a.example:5226")
			hasActed := slices.Contains(n.Calls(), "finalize-upgrade")
			if r.Code != exitcode.OK || r.Stdout != c.want || hasActed != strings.HasPrefix(c.want, done) {
				t.Errorf("%s: got %v after the requests %q", name, r, n.Calls())
			}
		})
	}
}
