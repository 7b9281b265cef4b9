package support

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/admin/api"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/service"
)

// withHashedKeys returns an overview as an archive has it.
func withHashedKeys(t *testing.T, o *apitypes.Overview) string {
	t.Helper()
	HideKeysOfProblems(o)
	text, err := json.Marshal(o)
	if err != nil {
		t.Fatal(err)
	}
	text = (&Filter{HashKeys: true}).Apply(text)
	if !json.Valid(text) {
		t.Errorf("invalid JSON: %s", text)
	}
	return string(text)
}

func TestHashKeysHidesTheKeysOfADeadlockAndKeepsOtherProblems(t *testing.T) {
	for _, key := range []string{"order", `-order"'<order\`} {
		d := api.DeadlockOf(service.Deadlock{{Holds: key, WaitsFor: "order-2"}, {Holds: "order-2", WaitsFor: key}})
		problems := []apitypes.Notice{{Message: "node c is unreachable"}, d.Notice}
		text := withHashedKeys(t, &apitypes.Overview{Health: apitypes.Health{Problems: problems, Deadlocks: []apitypes.Deadlock{d}}})
		if strings.Contains(text, "order") || !strings.Contains(text, "deadlock: ") || !strings.Contains(text, "unreachable") {
			t.Errorf("got %s", text)
		}
	}
}

func TestHashKeysHidesTheKeyOfAnAdvisory(t *testing.T) {
	lost := apitypes.Notice{Message: `lost grants: "order"`, WithoutKeys: &apitypes.Notice{Message: "lost grants"}}
	text := withHashedKeys(t, &apitypes.Overview{Health: apitypes.Health{Advisories: []apitypes.Notice{lost}}})
	if strings.Contains(text, "order") || !strings.Contains(text, "lost grants") {
		t.Errorf("got %s", text)
	}
}

func TestHashKeysLeavesOutWhatNeedsAttention(t *testing.T) {
	const attention = `"attention": {"items": [{"lines": [{"message": "order"}], "links": [{"page": "key?key=order"}]}]}`
	var o apitypes.Overview
	if err := json.Unmarshal([]byte(`{`+attention+`, "team": {`+attention+`}}`), &o); err != nil {
		t.Fatal(err)
	}
	if text := withHashedKeys(t, &o); strings.Contains(text, "order") {
		t.Errorf("got %s", text)
	}
}
