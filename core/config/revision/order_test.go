package revision

import (
	"testing"
	"time"
)

func TestARevisionFollowsOnlyItsAncestors(t *testing.T) {
	first := First()
	second := first.Next()
	for name, from := range map[string]Revision{"parent": first, "itself": second, "child": second.Next(), "other copy": first.Next()} {
		if got := Follows(second, from); got != (name == "parent") {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestAWithdrawalSparesLaterCertificates(t *testing.T) {
	through := time.Unix(1e9, 0)
	list := Withdrawals{{"bob", through}}
	for later, want := range map[time.Duration]bool{-time.Second: true, 0: true, time.Second: false} {
		if got := list.Covers("bob", through.Add(later)); got != want {
			t.Errorf("%s later: got %v", later, got)
		}
	}
}
