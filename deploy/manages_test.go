package deploy

import (
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/admin/access"
)

func TestManagedNamespacesReachTheNodesAndMustExist(t *testing.T) {
	base, err := specOf("abc").Format()
	if err != nil {
		t.Fatal(err)
	}
	specWith := func(manages string) Spec {
		const namespaces = "[[settings.namespace]]\nprefix = 'web/'\n[[settings.namespace]]\nprefix = ''\n"
		s, err := ParseSpec([]byte(string(base) + namespaces + "[[admin]]\nname = 'bob'\nrole = 'viewer'\nmanages = " + manages))
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	b := render(t, specWith("['web/', '']"), Options{})
	change, err := RotateToken(b, "web", Options{Now: testTime}) // it reads the bundle's own cluster.toml
	if err != nil {
		t.Fatal(err)
	}
	list, err := access.Parse(change.Bundle.File("nodes/c/admin-credentials"))
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range list {
		want := map[string][]string{"bob": {"", "web/"}}[c.Name]
		if got := c.Manages.Prefixes(); !slices.Equal(got, want) {
			t.Errorf("%s manages %q, want %q", c.Name, got, want)
		}
	}

	s := specWith("['web']")
	if _, err := s.Check(); err == nil || !strings.Contains(err.Error(), `admin[2].manages: no namespace has the prefix "web"`) {
		t.Errorf("got %v", err)
	}
}
