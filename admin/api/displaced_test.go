package api

import (
	"context"
	"crypto/x509"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/finding"
	"github.com/ticketing-io/ticketing/core/replica"
)

func TestDisplacedServerIsDegradedAndIsNotRestarted(t *testing.T) {
	w, bundles := newWorld(t), &fakeBundles{}
	w.api.Bundles, w.api.Operator = bundles, func(context.Context) []*x509.Certificate { return []*x509.Certificate{{}} }
	w.node.state.Clustered, w.node.state.Displacement.Dir = false, "/var/lib/ticketing"

	h := w.ownHealth()
	if h.State != apitypes.StateDegraded || finding.AllowsRestart(h) {
		t.Errorf("got %+v", h)
	}
	if status, code := w.act("restart-node", `{"reason":"test"}`); status != http.StatusConflict || bundles.answered != nil {
		t.Errorf("restart-node: got %d %s", status, code)
	}
}

// Saving the empty state and moving the real data away would be the worst advice.
func TestServerWithLostRecordsIsToldToRestartWhenItsMountIsBack(t *testing.T) {
	w := newWorld(t)
	w.node.state.Clustered, w.node.state.Records.LostAt = false, time.Now()
	for covered, want := range map[bool]string{true: "stop them all, and then start them", false: "Don't stop it yet"} {
		w.node.state.Displacement = replica.Displacement{Dir: "/var/lib/ticketing", Covered: covered}
		h := w.ownHealth()
		if len(h.Problems) != 2 || !strings.Contains(h.Problems[0].Hint, want) { // the second is about the lost records
			t.Errorf("the path has data: %t: got %+v", covered, h)
		}
	}
}
