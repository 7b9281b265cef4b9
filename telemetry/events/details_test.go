package events

import (
	"testing"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
)

func TestAMissingNameDoesNotMakeAnotherClient(t *testing.T) {
	for name, c := range map[string]struct {
		holder, releaser, tokenName, from string
		isOther                           bool
	}{
		"a release without a name":          {"web-1", "", "", "10.0.0.1:2", false},
		"the same with a client token":      {"web-1", "shop", "shop", "10.0.0.1:2", false},
		"an acquire without a name":         {"shop", "web-1", "shop", "10.0.0.1:2", false},
		"no name, but from another host":    {"web-1", "", "", "10.0.0.2:2", true},
		"another name from the holder's IP": {"web-1", "cleaner", "shop", "10.0.0.1:2", true},
	} {
		e := service.ReleaseEvent{By: lock.Holder{Name: c.releaser, Addr: c.from}, TokenName: c.tokenName}
		e.Holder = lock.Holder{Name: c.holder, Addr: "10.0.0.1:1"}
		details, isUnusual := releaseDetails(&e)
		if isUnusual != c.isOther || (details != nil) != c.isOther {
			t.Errorf("%s: got %+v, unusual: %t", name, details, isUnusual)
		}
	}
}
