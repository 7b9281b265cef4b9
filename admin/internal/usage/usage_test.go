package usage

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/admin/apitypes"
)

func TestALeakIsNamedWithoutItsNeighbors(t *testing.T) {
	for format, want := range map[string]string{
		"app/cart/%d": "app/cart/", "order-%d-lock": "order-", "user%d": "user", "/tmp/%x": "/tmp/", "app/v2:größe.%d": "app/v2:größe.",
	} {
		var tally Tally
		tally.Add("app/leader", "app")
		tally.Add("order", "")
		for i := range 500 {
			tally.Add(fmt.Sprintf(format, i), "leaker")
		}
		if s := tally.Summary(); s.Total != 502 || s.Prefixes[0] != (apitypes.UsagePart{Name: want, Count: 500}) || fmt.Sprint(s.Clients) != "[{leaker 500} {app 1}]" {
			t.Errorf("%s: got %v", format, s)
		}
	}
}

// Operators release by prefix, so a count must be what that would release.
func TestAPrefixCountsAllKeysThatStartWithIt(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		var tally Tally
		for range random.IntN(40) {
			key := make([]byte, 1+random.IntN(5))
			for i := range key {
				key[i] = "ab1/-!"[random.IntN(6)]
			}
			tally.Add(string(key), "")
		}
		for _, p := range tally.Summary().Prefixes {
			n := 0
			for _, key := range tally.keys {
				if strings.HasPrefix(key, p.Name) {
					n++
				}
			}
			if n != p.Count {
				t.Fatalf("got %v, want %d of %q", p, n, tally.keys)
			}
		}
	}
}
