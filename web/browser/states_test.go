package browser

import (
	"os/exec"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// inspect checks the current page in light, dark and on a phone, and saves screenshots.
func (b *tab) inspect(name, axe string) {
	b.t.Helper()
	for _, th := range themesToCheck(themes[2], themes[5], themes[0]) {
		b.setTheme(th)
		b.wide(b.t)
		b.cut(b.t, th)
		b.keepScreenshot(name + "-" + th.name)
		b.accessible(b.t, axe, th)
	}
}

func TestEndCooldown(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t)
	if out, err := exec.Command(testenv.Program(t), "run", "nightly-report", "--addr", s.Addr, "--try", "--cooldown", "14m", "--", "true").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	b := connectWith(t, client.Config{Addrs: []string{s.Addr}, Name: "batch-2 report.sh[311]"})
	acquire(t, b, "stock/berlin", 200*time.Second)
	next := wait(t, b, "nightly-report", 200*time.Second)
	w, axe := openTab(t), loadAxe(t)
	w.signIn(s, tokens["admin"])
	w.await("document.querySelector('.locks .cooling')")
	w.inspect("cooling-overview", "")
	w.click("a[href='#/keys?cooling=1']")
	w.awaitText("1 of 2 keys")
	w.inspect("cooling-keys", "")
	w.click("tr[data-key='nightly-report'] a")
	const withoutLegend = "document.body.innerText.replace(document.querySelector('.legend')?.innerText, '')"
	w.await("document.querySelector('[data-cooldown] .who') && document.querySelector('.cooled') && !/expir|Force release/i.test(" + withoutLegend + ")")
	w.await(`/waiting .*\d s,/.test(document.querySelector('.queue').textContent)`) // only such a wait is explained
	w.inspect("cooling-key", axe)
	w.button("End cooldown…")
	w.fill(`dialog input[name="reason"]`, "wrong input")
	w.button("End cooldown")
	w.awaitText("cooldown ended")
	if <-next == nil {
		t.Error("the waiter got no grant")
	}
	w.await("/because .*cool/.test(document.querySelector('.waited')?.textContent)")
	w.inspect("cooling-ended", "")
	w.to("/audit")
	w.awaitText("the-admin ended the cooldown")
}

// announcingUpgrade gives the overview an upgrade, because a new server has nothing to finalize.
func announcingUpgrade(waitingFor string) string {
	return changingAnswers("/overview", `(overview) => ({ ...overview, upgrade: {
		level: 11, target: 12, enables: ['more'], waiting_for: `+waitingFor+`, message: '', hint: 'Wait.' } })`)
}

func TestFinalizeUpgrade(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t, "--data-dir", t.TempDir())
	w := openTab(t)
	w.signIn(s, tokens["admin"])
	w.await(announcingUpgrade("['b']"))
	w.awaitText("Upgrade in progress: waiting for b.")
	w.await("!document.querySelector('.upgrade a')")
	w.await(announcingUpgrade("[]"))
	w.click(".upgrade a")
	w.await("document.querySelector('.upgrade button')")
	w.inspect("upgrade", loadAxe(t))
	w.button("Finalize…")
	w.fill(`dialog input[name="reason"]`, "a week without problems")
	if !eval[bool](w, "document.querySelector('dialog [type=submit]').disabled") {
		t.Error("finalizing needs no confirmation")
	}
	w.fill(`dialog input[name="typed"]`, "finalize")
	w.inspect("upgrade-dialog", "")
	w.button("Finalize")
	w.awaitText("Upgrade finalized.")
	w.to("/audit")
	w.awaitText("finalized the upgrade")
}
