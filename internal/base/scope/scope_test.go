package scope

import (
	"math/rand/v2"
	"slices"
	"testing"
)

func TestAKeyBelongsOnlyToItsLongestNamespace(t *testing.T) {
	all := []string{"billing/eu/", "", "billing/", "billing/eu/vip/"}
	for key, want := range map[string]string{
		"billing/a": "billing/", "billing/": "billing/", "billing/eu": "billing/", "billing/eu/a": "billing/eu/",
		"billing/eu/vip/a": "billing/eu/vip/", "billing": "", "Billing/a": "",
	} {
		if got, found := NamespaceOf(all, key); got != want || !found {
			t.Errorf("%s is in %q, want %q", key, got, want)
		}
	}
	if _, found := NamespaceOf([]string{"billing/"}, "shop/a"); found {
		t.Error("a key without a namespace has one")
	}
}

func TestAScopeHasExactlyTheKeysOfItsNamespaces(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	word := func() (text string) {
		for range random.IntN(4) {
			text += string("a+-"[random.IntN(3)])
		}
		return text
	}
	for range 5000 {
		all := []string{word(), word(), word(), word()}[:random.IntN(5)]
		chosen := []string{word(), word()}[:random.IntN(3)]
		key := word() + word()
		namespace, found := NamespaceOf(all, key)
		want := found && slices.Contains(chosen, namespace)
		if got := Of(all, chosen).Contains(key); got != want {
			t.Fatalf("%q of %q contains %q: %t", chosen, all, key, got)
		}
	}
	if !(Scope{}).Contains("k") {
		t.Error("the zero value must have all keys")
	}
}
