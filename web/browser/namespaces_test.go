package browser

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client"
)

// An operator sees which namespace is full and who fills it, and releases what the preview has shown.
func TestNamespacesAndTheReleaseOfALeak(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for name, text := range map[string]string{
		"tokens": "billing the-token-of-billing\nshop the-token-of-shop\n",
		"ticketing.toml": `client_tokens_file = "tokens"
namespace = [
  {prefix = "billing/", clients = ["billing"], observers = ["shop"], max_locks = 10000, max_waiters = 2000},
  {prefix = "shop/", clients = ["shop"], max_locks = 40, max_waiters = 5},
  {prefix = ""},
]`,
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	s, tokens := startSingle(t, "--config", filepath.Join(dir, "ticketing.toml"))
	as := func(team string) *client.Broker {
		b, err := client.New(client.Config{Addrs: []string{s.Addr}, Token: "the-token-of-" + team, Name: "web-3 " + team + "[4121]"})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { b.Close() })
		return b
	}
	const lease = 250 * time.Second
	shop, billing := as("shop"), as("billing")
	acquire(t, billing, "billing/invoices", lease)
	wait(t, billing, "billing/invoices", lease)
	other := acquire(t, shop, "shop/import", lease)
	for i := range 39 {
		acquire(t, shop, fmt.Sprint("shop/cart/", i), lease)
	}
	for _, key := range []string{"shop/cart/more", "billing/<b>"} {
		if _, err := shop.Acquire(t.Context(), key, 0, lease, 0); err == nil {
			t.Fatalf("%s was granted", key)
		}
	}
	w := openTab(t)
	w.signIn(s, tokens["admin"])
	axe := loadAxe(t)
	const release = `button[aria-label="Actions for shop/cart/"]`
	w.actOn("Quota reached", "Show who uses the most")
	w.await("document.querySelector(" + js(release) + ") && /^shop.*40 of 40full/.test(document.querySelector('.quotas tbody tr').textContent)")
	w.await("document.body.textContent.includes('billing/<b>')")
	for _, th := range themesToCheck(themes[0], themes[3]) {
		w.setTheme(th)
		w.wide(t)
		w.cut(t, th)
		w.keepScreenshot("namespaces-" + th.name)
		w.accessible(t, axe, th)
	}
	w.setTheme(themes[0])
	w.click(release)
	w.click(release + " + .menu-items button")
	w.awaitText("This releases 39 locks")
	w.keepScreenshot("release-all")
	if err := other.Release(t.Context()); err != nil {
		t.Fatal(err)
	}
	newer := acquire(t, shop, "shop/cart/newer", lease)
	w.click("dialog [name=now]")
	w.fill("dialog [name=typed]", "39")
	w.fill("dialog [name=reason]", "a leak")
	w.button("Release 39 locks")
	w.awaitText("Released 39 locks.")
	if err := newer.Release(t.Context()); err != nil {
		t.Errorf("the grant after the preview: %v", err)
	}
	w.to("/client?name=billing")
	w.button("Release all…")
	w.awaitText("This releases 1 lock of billing")
	w.button("Cancel")

	const checked = "!document.querySelector('.beside header .badge')" // new errors move the fields away from a click
	w.to("/deploy")
	w.unfold()
	w.button("Add namespace")
	w.fill(`[name="settings.namespace[0].max_locks"]`, "60000")
	w.awaitText("The total of “Lock quota” is 60000")
	w.button("Add user")
	w.await(checked)
	w.click(".manages input")
	w.fill(`[name="settings.namespace[0].prefix"]`, "eu/")
	w.await("/no namespace has the prefix/i.test(document.querySelector('.manages').textContent)")
	w.keepScreenshot("deploy-namespaces")

	w.click(`[name="settings.admin.oidc"]`)
	w.fill(`[name="settings.admin.oidc.issuer"]`, "https://id.example.com")
	w.fill(`[name="settings.admin.oidc.grant[0].group"]`, "billing-oncall")
	w.await(checked)
	w.click(`.manages [name^="settings.admin.oidc"]`)
	w.await("/register the console at the provider/i.test(document.querySelector('.questions').textContent)")
	w.do(evaluate(fieldNamed("settings.admin.oidc") + ".scrollIntoView({block: 'center'})"))
	w.keepScreenshot("deploy-provider")
	w.button("Show cluster.toml…")
	w.await(`/settings.admin.oidc.grant]]\s+group = 'billing-oncall'\s+manages = /.test(document.querySelector('dialog').textContent)`)
}
