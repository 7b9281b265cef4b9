package access

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

func managing(t *testing.T, prefixes ...string) Credential {
	_, c, err := NewCredential("bob", Viewer, time.Time{})
	if err == nil {
		c.Manages, err = NewManages(prefixes...)
	}
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestACredentialsFileKeepsManagedNamespaces(t *testing.T) {
	for _, prefixes := range [][]string{nil, {""}, {"", "a,b/", `bü'"\/`}} {
		c := managing(t, prefixes...)
		data, _ := Format([]Credential{c})
		list, err := Parse(data)
		if err != nil || list[0] != c || !slices.Equal(list[0].Manages.Prefixes(), prefixes) {
			t.Errorf("%s: got %+v, %v", data, list, err)
		}
		if strings.Contains(string(data), "manages") != (prefixes != nil) {
			t.Errorf("earlier releases must read a file without teams: %s", data)
		}
	}
}

func TestInvalidManagesAreRejected(t *testing.T) {
	var many []string
	for i := range 100 {
		many = append(many, fmt.Sprintf(`"%0100d"`, i))
	}
	for _, c := range []struct{ role, manages, want string }{
		{"viewer", `["billing/*"]`, "not a pattern"},
		{"viewer", `["a/ b/"]`, "without spaces"},
		{"viewer", `["a/\nb/"]`, "line breaks"},
		{"viewer", `"billing/"`, "line 4"},
		{"viewer", "[" + strings.Join(many, ",") + "]", "too many namespaces"},
		{"metrics", `["billing/"]`, "use the role viewer"},
	} {
		file := fmt.Sprintf("[[credential]]\nname = 'bob'\nrole = %q\nmanages = %s\nhash = 'sha256:%064d'", c.role, c.manages, 0)
		if _, err := Parse([]byte(file)); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%.80s: got %v, want %q", c.manages, err, c.want)
		}
	}
}

func TestChangedManagesEndTheSessionsOfACredential(t *testing.T) {
	c := managing(t, "a/", "b/")
	a := New(Config{Credentials: []Credential{c}})
	defer a.Close()
	ended := a.holders[0].ended
	for _, step := range []struct {
		prefixes []string
		ends     bool
	}{{[]string{"b/", "a/", "a/"}, false}, {[]string{"a/"}, true}} {
		c.Manages, _ = NewManages(step.prefixes...)
		a.SetCredentials([]Credential{c})
		if got := hasEnded(ended); got != step.ends {
			t.Errorf("after %q, ended is %t", step.prefixes, got)
		}
	}
}
