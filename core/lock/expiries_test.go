package lock

import "testing"

func TestExpiriesKeepTheLatestWithinABound(t *testing.T) {
	var all expiries
	for token := uint64(1); token <= 3*expiriesKept; token++ {
		all.add(token, &Expiry{Key: "k"})
		oldest := max(token, expiriesKept) - expiriesKept + 1
		if all.find("k", oldest) == nil {
			t.Fatalf("expiry %d is forgotten after %d", oldest, token)
		}
	}
	if kept := len(all.newer) + len(all.older); kept > 2*expiriesKept {
		t.Errorf("got %d expiries, want at most %d", kept, 2*expiriesKept)
	}
}
