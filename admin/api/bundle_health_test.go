package api

import (
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/finding"
	"github.com/ticketing-io/ticketing/admin/internal/diagnosis"
	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/core/replica"
)

func TestDifferentCredentialsDegradeButAllowARestart(t *testing.T) {
	for lasted, want := range map[time.Duration]string{3*time.Minute - time.Second: apitypes.StateHealthy, 3 * time.Minute: apitypes.StateDegraded} {
		w := newWorld(t)
		w.node.state.ID = "a"
		w.api.Disagreement = func() ([]string, time.Duration) { return []string{"c"}, lasted }
		h := w.ownHealth()
		if h.State != want || !finding.AllowsRestart(h) {
			t.Errorf("after %v: got %+v, want %s", lasted, h, want)
		}
		if want == apitypes.StateDegraded && !strings.Contains(h.Problems[0].Message, "node a have differed from those of c for 3m0s") {
			t.Errorf("got %+v", h.Problems)
		}
	}

	members := []replica.MemberState{{Member: replica.Member{ID: "a"}, Leader: true}, {Namespaces: "other"}}
	h := diagnose(diagnosis.Server{State: node.State{ID: "a"}, Members: members})
	if h.State != apitypes.StateDegraded || !finding.AllowsRestart(h) {
		t.Errorf("with other namespaces: got %+v", h)
	}
}
