package config

import (
	"fmt"
	"reflect"
	"strings"
	"testing"
)

// loadRules loads a file in which "§" starts a namespace and ";" a line.
func loadRules(t *testing.T, text string) (Config, Warnings, error) {
	t.Helper()
	tokens := writeFile(t, "tokens", "billing the-secret-of-billing\nweb.new the-secret-of-the-web\na-secret-without-a-name\n")
	text = strings.NewReplacer("§", "[[namespace]]\n", ";", "\n").Replace(text)
	return Load(Sources{File: "f", Data: []byte(text), Env: env("TICKETING_CLIENT_TOKENS_FILE", tokens)})
}

func TestNamespaces(t *testing.T) {
	c, warnings, err := loadRules(t, `§prefix="b/";clients=["billing"];observers=["web"];max_locks=10;max_waiters=2;§prefix="";clients=[];§prefix="all/";max_locks=1;max_waiters=1`)
	want := []Namespace{{"b/", []string{"billing"}, []string{"web"}, 10, 2}, {Clients: []string{}}, {"all/", nil, nil, 1, 1}}
	if err != nil || warnings != nil || !reflect.DeepEqual(c.Namespaces, want) {
		t.Fatalf("got %v, %v, %v", c.Namespaces, warnings, err)
	}
	without := c
	without.Namespaces = nil
	if c.Hash() == without.Hash() || NeedRestart(without, c) != nil {
		t.Error("namespaces must change the hash, and need no restart")
	}
	if got := c.NamespaceDigest(); got != "0f3101f25557" {
		t.Errorf("got the digest %s: nodes of other versions would seem to have other rules", got)
	}
}

func TestMistakesInNamespacesAreErrors(t *testing.T) {
	for text, want := range map[string]string{
		`[namespace];prefix="a"`:                        "f:1: namespace: must be a list of sections",
		`[[namespaces]];prefix="a"`:                     "[[namespace]]",
		`namespace=["a"]`:                               "prefix: not set",
		`§clients=["web"];§prefix=""`:                   "f:1: namespace[0].prefix: not set",
		`§prefix="a";§prefix="a"`:                       "f:4: namespace[1].prefix: duplicate",
		`§prefix="a";§prefix="b";client=["web"]`:        "f:5: namespace[1].client: unknown key",
		`§prefix="a/*"`:                                 `use "a/"`,
		`§prefix="a/ "`:                                 "no key can start with",
		`§prefix="a";clients=""`:                        "use a list",
		`§prefix="a";clients=["web.new"]`:               `use "web"`,
		`§prefix="a";clients=["the-secret-of-billing"]`: "entry 1 is a client token itself",
		`§prefix="a";clients=["web"];observers=["web"]`: "also among the clients",
		`§prefix="a";max_locks=0`:                       "invalid quota 0",
		`§prefix="a";max_waiters=-1`:                    "invalid quota -1",
		`§prefix="a";max_locks=1.5`:                     "invalid integer",
		strings.Repeat("§", MaxNamespaces+1):            "the maximum is 256",
	} {
		c, _, err := loadRules(t, text)
		if faults, _ := err.(Faults); len(faults) != 1 || !strings.Contains(err.Error(), want) || strings.Contains(fmt.Sprint(err, c.Settings()), "secret-of") {
			t.Errorf("%.80s: got %v, want only %s", text, err, want)
		}
	}
	_, _, err := Load(Sources{Data: []byte(`namespace = [{prefix = "a", clients = ["web"]}]`)})
	if err == nil || !strings.Contains(err.Error(), "no named client tokens") {
		t.Errorf("without tokens: got %v", err)
	}
}

func TestNamespaceWarnings(t *testing.T) {
	const rest = `§prefix="";max_locks=1;max_waiters=1;§prefix="a";`
	for text, want := range map[string]string{
		`§prefix="a";clients=["web"]`:                                  "",
		`§prefix="a";clients=["Billing"]`:                              `no client token has the name "Billing"`,
		`§prefix="a";observers=["wbe"]`:                                `no client token has the name "wbe"`,
		`§prefix="a";clients=["client_tokens_file:3"]`:                 "no client token has the name",
		`§prefix="a";clients=[]`:                                       "nobody can acquire",
		`§prefix="a";clients=["web"];§prefix="ab"`:                     "not inherited",
		`§prefix="a";observers=["web"];§prefix="ab"`:                   "not inherited",
		`§prefix="a";max_locks=1;max_waiters=1`:                        "keys outside the namespaces",
		rest + `max_locks=1`:                                           `max_waiters is not set for "a"`,
		`in_memory=true;` + rest + `max_locks=49151;max_waiters=12286`: "",
		rest + `max_locks=1;max_waiters=12287`:                         "the total of max_waiters is 12288",
		`data_dir="d";` + rest + `max_locks=49150;max_waiters=12286`:   "",
		rest + `max_locks=49151;max_waiters=1`:                         "lower it to 49151",
	} {
		_, warnings, err := loadRules(t, text)
		if err != nil || (want == "") != (warnings == nil) || !strings.Contains(warnings.String(), want) {
			t.Errorf("%s: got %v, %v, want %q", text, warnings, err, want)
		}
	}
}

func TestNamespaceDigestDependsOnlyOnTheMeaning(t *testing.T) {
	digest := func(list ...Namespace) string { return (&Config{Namespaces: list}).NamespaceDigest() }
	a := Namespace{Prefix: "a"}
	if digest(a, Namespace{Clients: []string{"x", "y"}}) != digest(Namespace{Clients: []string{"y", "x"}}, a) {
		t.Error("the order changes the digest")
	}
	seen := map[string]bool{digest(): true}
	for _, n := range []Namespace{{}, a, {Clients: []string{}}, {Clients: []string{"x"}}, {Observers: []string{"x"}}, {MaxLocks: 1}, {MaxWaiters: 1}} {
		if seen[digest(n)] {
			t.Errorf("%v has the digest of other rules", n)
		}
		seen[digest(n)] = true
	}
}
