package api

import (
	"context"
	"crypto/x509"
	"net/http"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/audit"
	"github.com/ticketing-io/ticketing/admin/finding"
	"github.com/ticketing-io/ticketing/core/config/facts"
	"github.com/ticketing-io/ticketing/core/config/revision"
)

// fakeBundles revokes more tokens than one line of the audit log can name.
type fakeBundles struct {
	applied  int
	answered <-chan struct{}
	revision *revision.Revision
}

func (f *fakeBundles) Status() apitypes.Bundle { return apitypes.Bundle{Revision: f.revision} }
func (*fakeBundles) Restored()                 {}

func (f *fakeBundles) Restart(answered <-chan struct{}) error {
	f.answered = answered
	return nil
}

func (f *fakeBundles) Apply(context.Context, apitypes.BundleRequest, []*x509.Certificate) (plan apitypes.BundlePlan, err error) {
	f.applied++
	for range 256 {
		plan.Revoked = append(plan.Revoked, apitypes.BundleCredential{Kind: apitypes.ClientCredential, Name: strings.Repeat("n", 64)})
	}
	return plan, nil
}

func TestApplyNeedsAnOperatorAndTheAuditLog(t *testing.T) {
	w, node := newWorld(t), &fakeBundles{}
	var chain []*x509.Certificate
	w.api.Bundles, w.api.Operator = node, func(context.Context) []*x509.Certificate { return chain }
	send := func(action, body string, want int) {
		t.Helper()
		if status, code := w.act(action, body); status != want {
			t.Errorf("%s: got %d %s, want %d", action, status, code, want)
		}
	}
	const request, dryRun = `{"reason":"test"}`, `{"reason":"test","dry_run":true}`
	send("apply-bundle", request, http.StatusForbidden)
	send("apply-bundle", dryRun, http.StatusForbidden)

	chain = []*x509.Certificate{{}}
	send("apply-bundle", dryRun, http.StatusOK)
	send("apply-bundle", request, http.StatusOK)
	send("apply-bundle", strings.Repeat(" ", apitypes.MaxBundleRequest+1), http.StatusRequestEntityTooLarge)
	lines := w.auditLines()
	if len(lines) != 4 || lines[1].Outcome != audit.Rejected || !strings.HasSuffix(lines[3].Target["revoked"], "and 244 more") {
		t.Errorf("audit log: %v", lines)
	}

	send("restart-node", request, http.StatusOK)
	<-node.answered
	w.api.Audit = nil
	send("apply-bundle", request, http.StatusInternalServerError)
	if node.applied != 2 {
		t.Errorf("the node got %d requests, want 2", node.applied)
	}
}

func (*fakeBundles) Description() ([]byte, error) { return []byte("secret"), nil }

func (*fakeBundles) MarkCopied(int) error { return nil }

func TestPullNeedsAnOperatorAndTheAuditLog(t *testing.T) {
	w := newWorld(t)
	var chain []*x509.Certificate
	w.api.Bundles, w.api.Operator = &fakeBundles{}, func(context.Context) []*x509.Certificate { return chain }
	pull := func(want int) {
		t.Helper()
		got := w.as(access.Admin, http.MethodPost, "/actions/pull-bundle", `{"reason":"test"}`)
		hasSecret := strings.Contains(got.Body.String(), "c2VjcmV0")
		if got.Code != want || hasSecret != (want == http.StatusOK) {
			t.Errorf("got %d %s, want %d", got.Code, got.Body, want)
		}
	}
	pull(http.StatusForbidden)
	chain = []*x509.Certificate{{}}
	pull(http.StatusOK)
	if lines := w.auditLines(); len(lines) != 4 || lines[1].Outcome != audit.Rejected || lines[3].Outcome != audit.Done {
		t.Errorf("audit log: %v", lines)
	}
	w.api.Audit = nil
	pull(http.StatusInternalServerError)
}

func TestRestartKeepsTheMajority(t *testing.T) {
	for healths, allowed := range map[string]bool{
		"healthy":                         true,
		"healthy healthy":                 false,
		"healthy healthy healthy":         true,
		"healthy healthy unreachable":     false,
		"healthy unreachable unreachable": true, // the majority is already lost
		"behind healthy healthy":          true,
	} {
		var members []apitypes.Member
		for i, health := range strings.Fields(healths) {
			members = append(members, apitypes.Member{ID: string(rune('a' + i)), Role: "voter", Health: health})
		}
		if err := checkSpare("a", convertAll(members, stateOf)); (err == nil) != allowed {
			t.Errorf("%s: got %v", healths, err)
		}
	}
}

func TestBundleProblemsDegradeHealthButAllowRestarts(t *testing.T) {
	w := newWorld(t)
	w.node.state.Facts = &facts.Facts{Returned: "port in use", Unconfirmed: "no data"}
	h := w.ownHealth()
	if h.State != apitypes.StateDegraded || len(h.Problems) != 2 || !finding.AllowsRestart(h) {
		t.Errorf("got %+v", h)
	}
}

func TestARestoreNamesTheRevisionInEffect(t *testing.T) {
	w := newWorld(t)
	w.api.Bundles = &fakeBundles{revision: &revision.Revision{Number: 7}}
	got := w.as(access.Admin, http.MethodPost, "/actions/restore-snapshot?reason=test", "the file")
	if !strings.Contains(got.Body.String(), `"revision":7`) {
		t.Errorf("got %s", got.Body)
	}
}
