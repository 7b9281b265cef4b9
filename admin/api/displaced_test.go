package api

import (
	"context"
	"crypto/x509"
	"net/http"
	"testing"
)

func TestDisplacedServerIsDegradedAndIsNotRestarted(t *testing.T) {
	w, bundles := newWorld(t), &fakeBundles{}
	w.api.Bundles, w.api.Operator = bundles, func(context.Context) []*x509.Certificate { return []*x509.Certificate{{}} }
	w.node.state.Clustered, w.node.state.Displacement.Dir = false, "/var/lib/ticketing"

	h := Health{State: StateHealthy}
	w.api.addDisplaced(&h)
	if h.State != StateDegraded || h.AllowsRestart() {
		t.Errorf("got %+v", h)
	}
	if status, code := w.act("restart-node", `{"reason":"test"}`); status != http.StatusConflict || bundles.answered != nil {
		t.Errorf("restart-node: got %d %s", status, code)
	}
}
