package browser

import (
	"os"
	"os/exec"
	"testing"

	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"

	"github.com/ticketing-io/ticketing/internal/test/need"
)

// loadAxe returns the source of axe-core, or "" if npm is not installed.
func loadAxe(t *testing.T) string {
	t.Helper()
	if _, err := exec.LookPath("npm"); err != nil {
		t.Run("accessibility", func(t *testing.T) { need.Missing(t, "npm") })
		return ""
	}
	out, err := exec.Command("./axe.sh").Output()
	if err != nil {
		t.Fatalf("axe.sh: %v", err)
	}
	source, err := os.ReadFile(string(out))
	if err != nil {
		t.Fatal(err)
	}
	return string(source)
}

// accessible runs axe-core and reports serious accessibility problems. The debugger runs the
// script, so the content security policy doesn't have to allow it.
func (b *tab) accessible(t testing.TB, axe string, th theme) {
	t.Helper()
	if axe == "" {
		return
	}
	if !eval[bool](b, "'axe' in window") {
		b.do(evaluate(axe + "\n;true"))
	}
	var faults []string
	await := func(p *runtime.EvaluateParams) *runtime.EvaluateParams { return p.WithAwaitPromise(true) }
	b.do(
		chromedp.Evaluate(`axe.run(document, {resultTypes: ['violations']}).then((r) => r.violations
			.filter((v) => v.impact === 'serious' || v.impact === 'critical')
			.map((v) => v.id + ': ' + v.help + ': ' + v.nodes.slice(0, 3).map((n) => n.html.slice(0, 200) + ' ' + n.failureSummary).join(' | ')))`, &faults, await),
	)
	for _, fault := range faults {
		t.Errorf("%s: %s", th.name, fault)
	}
}
