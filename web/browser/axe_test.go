package browser

import (
	"os"
	"os/exec"
	"sync"
	"testing"

	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"

	"github.com/ticketing-io/ticketing/internal/test/need"
)

// installAxe returns the path of axe-core. Parallel tests share one installation.
var installAxe = sync.OnceValues(exec.Command("./axe.sh").Output)

// loadAxe returns the source of axe-core, or "" if npm is not installed.
func loadAxe(t *testing.T) string {
	t.Helper()
	if _, err := exec.LookPath("npm"); err != nil {
		t.Run("accessibility", func(t *testing.T) { need.Missing(t, "npm") })
		return ""
	}
	out, err := installAxe()
	if err != nil {
		t.Fatalf("axe.sh: %v", err)
	}
	source, err := os.ReadFile(string(out))
	if err != nil {
		t.Fatal(err)
	}
	return string(source)
}

// runAxe evaluates to a promise of axe-core's results. The console fades its data whenever the feed is late, which says
// nothing about the contrast of a page. So the fading is off during the check.
const runAxe = `(() => {
	const sheet = new CSSStyleSheet();
	sheet.replaceSync('.stale main .data { opacity: 1 !important; }');
	document.adoptedStyleSheets.push(sheet);
	return axe.run(document, {resultTypes: ['violations']}).finally(() => document.adoptedStyleSheets.pop());
})()`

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
		chromedp.Evaluate(runAxe+`.then((r) => r.violations
			.filter((v) => v.impact === 'serious' || v.impact === 'critical')
			.map((v) => v.id + ': ' + v.help + ': ' + v.nodes.slice(0, 3).map((n) => n.html.slice(0, 200) + ' ' + n.failureSummary).join(' | ')))`, &faults, await),
	)
	for _, fault := range faults {
		t.Errorf("%s: %s", th.name, fault)
	}
}
