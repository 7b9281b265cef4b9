package rollout

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/config"
)

// busyWorld returns a cluster with clients of each kind. The namespace kept/ was added on its machines.
func busyWorld(t *testing.T) *world {
	w := newWorld(t, "a b c")
	w.namespaces = []config.Namespace{{Prefix: "billing/kept/"}, {Prefix: "closed/", Clients: []string{"app"}}}
	w.open = []Connection{{"app", "web1", "web1:1"}, {"billing.new", "web2", "web2:1"}, {"old", "web3", "web3:2"}}
	w.uses = []Use{
		{Kind: Job, Key: "billing/idle", Client: "web1"},
		{Kind: Holder, Key: "billing/nightly", Client: "web1", Address: "web1:1"},
		{Kind: Holder, Key: "billing/switched", Client: "web2", Address: "web2:1"},
		{Kind: Holder, Key: "billing/kept/x", Client: "web1", Address: "web1:1"},
		{Kind: Holder, Key: "closed/http", Client: "python", Address: "web4:1"},
		{Kind: Waiter, Key: "other", Client: "web3", Address: "web3:1"}, // it has reconnected
	}
	return w
}

func (f *files) addNamespace(n config.Namespace) {
	f.Namespaces = append(f.Namespaces, n)
	f.settings = append(f.settings, apitypes.SettingChange{Key: "namespace", To: n.String()})
}

func TestThePlanNamesWhomAChangeShutsOut(t *testing.T) {
	const all = "billing/idle billing/nightly=app billing/switched=billing.new billing/kept/x=app closed/http other=old"
	set := func(key, from, to string) func(*world, *files) {
		return func(_ *world, f *files) { f.settings = []apitypes.SettingChange{{Key: key, From: from, To: to}} }
	}
	replaceC := func(w *world, f *files) { f.Bundle = w.bundle("a b d", "c").Bundle }
	for name, c := range map[string]struct {
		change func(*world, *files)
		want   string
	}{
		"another setting": {set("max_waiters", "1", "2"), ""},
		"a revoked token": {func(_ *world, f *files) { f.revokes = true }, "token: other=old billing/idle?old"},
		"a new namespace": {
			func(_ *world, f *files) {
				f.addNamespace(config.Namespace{Prefix: "billing/", Clients: []string{"billing"}})
			},
			"namespace: billing/nightly=app billing/idle?app,old",
		},
		"a namespace for all tokens": {
			func(_ *world, f *files) {
				f.addNamespace(config.Namespace{Prefix: "billing/", Clients: []string{"billing", "app", "old"}})
			}, "",
		},
		"a client becomes an observer": {
			func(_ *world, f *files) {
				f.addNamespace(config.Namespace{Prefix: "closed/", Observers: []string{"app"}})
			},
			"namespace: closed/http?app",
		},
		"keys fall to an outer namespace": {
			func(w *world, f *files) {
				w.namespaces = append(w.namespaces, config.Namespace{Prefix: "billing/k", Clients: []string{}})
				set("namespace", w.namespaces[0].String(), "")(w, f)
			}, "namespace: billing/kept/x=app",
		},
		"client certificates on":  {set("tls.client_ca", "", clientCAs), "certificate: " + all},
		"client certificates off": {set("tls.client_ca", clientCAs, ""), ""},
		"TLS on":                  {set("tls.cert", "", ServerCertificate), "certificate: " + all},
		"TLS off":                 {set("tls.cert", ServerCertificate, ""), "certificate: " + all},
		"another CA":              {func(w *world, _ *files) { w.nodes["a"].oldCA = true }, "certificate: " + all},
		"HTTP off":                {set("http.listen", ":5227", ""), "address: " + all},
		"HTTP on":                 {set("http.listen", "", ":5227"), ""},
		"a running node leaves":   {replaceC, "address: " + all},
		"a dead node leaves":      {func(w *world, f *files) { replaceC(w, f); w.nodes["c"].err = errDown }, ""},
		"a new node, without a CA": {
			func(w *world, f *files) { f.Bundle = w.bundle("a b c d", "").Bundle; f.Unverified = true }, "address: " + all,
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := busyWorld(t)
			f := w.bundle("a b c", "")
			f.Tokens = []string{"app", "billing"}
			c.change(w, f)
			p := (&Rollout{Bundle: f.Bundle, Cluster: operator{w, f}}).Prepare(t.Context())

			var got []string
			for _, e := range p.ShutOut {
				got = append(got, e.Cause+":")
				for _, u := range e.Uses {
					text := strings.TrimSuffix(u.Key+"="+u.Token, "=") + "?" + strings.Join(u.IfToken, ",")
					got = append(got, strings.TrimSuffix(text, "?"))
				}
			}
			if strings.Join(got, " ") != c.want {
				t.Errorf("%s: got %q, want %q", name, strings.Join(got, " "), c.want)
			}
		})
	}
}

func TestSpareHoldersRefusesOnlyForAKnownHolder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := busyWorld(t)
		f := w.bundle("a b c", "")
		f.Tokens = []string{"app", "billing"}
		f.addNamespace(config.Namespace{Prefix: "billing/", Clients: []string{"billing"}})
		r := &Rollout{Bundle: f.Bundle, Cluster: operator{w, f}, SpareHolders: true}
		if p := r.Prepare(t.Context()); !strings.Contains(fmt.Sprint(p.Refusals), "holder of billing/nightly") || p.Steps != nil {
			t.Errorf("got the refusals %v and the steps %v", p.Refusals, p.Steps)
		}

		w.uses = slices.Delete(w.uses, 1, 2)
		if p := r.Prepare(t.Context()); p.Refusals != nil {
			t.Errorf("after the holder has ended: got %v", p.Refusals)
		}
	})
}

func TestWithoutALeaderThePlanSaysThatItKnowsNoClients(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := busyWorld(t)
		f := w.bundle("a b c", "")
		f.revokes, w.nodes["b"].err, w.nodes["c"].err = true, errDown, errDown
		p := (&Rollout{Bundle: f.Bundle, Cluster: operator{w, f}}).Prepare(t.Context())
		if !p.AffectedUnknown || len(p.ShutOut) != 1 || !slices.Contains(p.Steps, Step{Update, "a"}) {
			t.Errorf("got %+v", p)
		}
	})
}
