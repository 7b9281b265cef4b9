package browser

import (
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/dashboards"
)

// consoleLinks returns the pages of the console that the Grafana dashboards link to, by their paths.
func consoleLinks(t *testing.T) map[string][]string {
	t.Helper()
	files, err := fs.Glob(dashboards.Files, "grafana/*.json")
	if err != nil {
		t.Fatal(err)
	}
	links, seen := map[string][]string{}, map[string]bool{}
	for _, file := range files {
		text, err := dashboards.Files.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range regexp.MustCompile(`"\$\{console:raw\}(/#([^"?]+)[^"]*)"`).FindAllStringSubmatch(string(text), -1) {
			if link, path := m[1], m[2]; !seen[link] {
				links[path], seen[link] = append(links[path], link), true
			}
		}
	}
	return links
}

// Metrics have no lock keys, so the dashboards' links must lead to the names. The browser comes from another site,
// as it does from Grafana, and so its first request has no session cookie.
func TestLinksOfTheDashboardsLeadToTheNames(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t)
	b, err := client.New(client.Config{Addrs: []string{s.Addr}, Name: "web-3 shop[4121]"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { b.Close() })
	const lease = 250 * time.Second
	for _, key := range []string{"stuck/oldest", "newer"} {
		acquire(t, b, key, lease)
		wait(t, b, key, lease)
		time.Sleep(100 * time.Millisecond) // locks that were granted in the same millisecond are sorted by key
	}
	startRun(t, s, nil, "invoices", "--overdue", "1h", "--", "false").Wait()

	grafana := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, `<!doctype html><link rel="icon" href="data:,"><a href=%q>Show in the console</a>`, r.URL.Query().Get("to"))
	}))
	t.Cleanup(grafana.Close)
	otherSite := strings.Replace(grafana.URL, "127.0.0.1", "localhost", 1)

	w := openTab(t)
	w.signIn(s, tokens["viewer"])
	shows := map[string]string{
		"/keys":       `/stuck\/oldest.*web-3.*newer/s.test(document.querySelector('main').textContent)`, // the longest held first
		"/contention": `document.querySelector('main').textContent.includes('stuck/oldest')`,
		"/jobs":       `document.querySelector('main').textContent.includes('invoices')`,
	}
	links := consoleLinks(t)
	if len(links) != len(shows) {
		t.Fatalf("got the links %v, want one expectation for each page", links)
	}
	for path, expected := range shows {
		if links[path] == nil {
			t.Errorf("no dashboard links to %s", path)
		}
		for _, link := range links[path] {
			w.open(otherSite + "/?to=" + url.QueryEscape(s.AdminURL+link))
			w.leaveBy("document.querySelector('a').click()", expected)
		}
	}
}
