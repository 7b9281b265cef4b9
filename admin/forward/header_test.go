package forward

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/admin/access"
)

func TestManagedNamespacesArriveUnchanged(t *testing.T) {
	var most []string
	for i := range 63 {
		most = append(most, fmt.Sprintf("%02d%s", i, strings.Repeat("ü", 63)))
	}
	for _, prefixes := range [][]string{nil, {""}, {"", "a,b/", "\r\t%"}, most} {
		manages, err := access.NewManages(prefixes...)
		if err != nil {
			t.Fatal(err)
		}
		who := User{Name: "bob", Role: "viewer", Manages: manages, Node: "n2"}
		h := forwardHeaders(http.Header{managesHeader: {"c2hvcC8g"}}, who)
		got, err := readWho(h)
		if got != who || err != nil {
			t.Errorf("%.80q: got %+v, %v", prefixes, got, err)
		}
		// The role must not rise, even for a leader that reads nothing else.
		if h.Get(roleHeader) != "viewer" || len(h.Get(managesHeader)) > maxHeader*3/4 {
			t.Errorf("%.80q: the headers are %.200v", prefixes, h)
		}
	}
}

func TestADamagedListOfNamespacesIsRejected(t *testing.T) {
	for _, values := range [][]string{{""}, {"shop/"}, {"c2hvcC8="}, {"c2hvcC8g", "c2hvcC8g"}, {"KiA="}} {
		h := forwardHeaders(nil, User{Name: "bob", Role: "viewer", Node: "n2"})
		h[managesHeader] = values
		if who, err := readWho(h); err == nil {
			t.Errorf("%q: got %+v", values, who)
		}
	}
}
