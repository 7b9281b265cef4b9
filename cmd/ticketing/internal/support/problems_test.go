package support

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/admin/api"
	"github.com/ticketing-io/ticketing/core/service"
)

func TestHashKeysHidesTheKeysOfADeadlock(t *testing.T) {
	f := Filter{HashKeys: true}
	for _, key := range []string{"order", `-order"'<order\`} {
		text, err := json.Marshal(api.DeadlockOf(service.Deadlock{{Holds: key, WaitsFor: "order-2"}, {Holds: "order-2", WaitsFor: key}}))
		if text = f.Apply(text); err != nil || !json.Valid(text) || strings.Contains(string(text), "order") {
			t.Errorf("got %s, %v", text, err)
		}
	}
}
