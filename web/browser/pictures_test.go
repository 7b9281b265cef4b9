package browser

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/chromedp/cdproto/input"
)

// savePicture saves a screenshot for the docs.
func (b *tab) savePicture(name string) {
	b.t.Helper()
	b.do(input.DispatchMouseEvent(input.MouseMoved, 0, 0)) // so that no row is highlighted
	save(b.t, filepath.Join("..", "..", "docs", "images", "console-"+name+".png"), b.screenshot())
}

// failingScript prints what a failed job might.
const failingScript = `sleep 2; cat <<END; exit 3
loading 1,204 open invoices
rendered 1,204 of 1,204
writing the ledger
Traceback (most recent call last):
  File "send_invoices.py", line 88, in book
    cursor.execute(INSERT_ENTRY, entry)
psycopg.errors.UndefinedTable: relation "ledger_2026" does not exist
END`

// savePictures renews the pictures of a cluster under load, with the example jobs.
func savePictures(t *testing.T, w *tab, c *cluster) {
	show := func(path, ready string, height int64) {
		w.setTheme(theme{width: 1440, height: height})
		w.to("/none")
		w.to(path)
		w.await(ready)
	}
	for _, p := range allPages {
		if p.name == "overview" || p.name == "deploy" {
			show(p.path, p.shows, 1000)
			w.savePicture(p.name)
		}
	}

	pileUp(t, c, 29, 8*time.Second)
	const row = "document.querySelector('.entries tr:has(.badge.warn) [data-entry]')"
	show("/key?key=shop/stock&since=15m", row, 964)
	w.do(evaluate(row + ".click()"))
	w.await("document.querySelector('.members tbody tr')")
	w.do(evaluate("scrollTo(0, 0)"))
	w.savePicture("key")

	show("/job?key=search/reindex", "document.querySelector('.durations')", 720)
	w.savePicture("job")

	// The job gets a host name of its own, and the name of its script.
	script := filepath.Join(w.t.TempDir(), "send-invoices")
	if err := os.WriteFile(script, []byte("#!/bin/sh\n"+failingScript), 0o700); err != nil {
		w.t.Fatal(err)
	}
	leads := c.Leader()
	command := fmt.Sprintf("hostname web-2; exec %s run billing/send-invoices --addr %s --once-per 1h --zone UTC --keep-output -- %s",
		c.Program, leads.Addr, script)
	cmd := exec.Command("unshare", "--map-root-user", "--uts", "sh", "-c", command)
	cmd.Env = append(os.Environ(), "TICKETING_TOKEN="+clientTokens["billing"])
	if out, _ := cmd.CombinedOutput(); cmd.ProcessState.ExitCode() != 3 {
		w.t.Fatalf("the example run: %s", out)
	}
	show("/job?key=billing/send-invoices", "document.querySelector('.output')", 520)
	w.do(evaluate("document.querySelector('.job-facts dd:nth-of-type(2) a').click()"))
	w.await("document.querySelector('.job-now') && document.querySelector('.output')")
	w.savePicture("run")
}
