package manual

import (
	"cmp"
	"crypto/sha256"
	"encoding/base64"
	"html"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path"
	"regexp"
	"strings"
	"sync"
	"testing"
	"testing/fstest"

	"github.com/ticketing-io/ticketing/admin/manual/explain"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// static has the sources of the console.
var static = os.DirFS("../../web/static")

// own serves the program's manual to all tests.
var own = sync.OnceValue(func() http.Handler { return Handler(nil, static) })

// onlyDocs returns the sources of a manual without the runbook and the changelog.
func onlyDocs(docs fs.FS) sources { return sources{dirs: map[string]fs.FS{"docs": docs}} }

// sample serves a manual with these files in docs.
func sample(files map[string]string) http.Handler {
	docs := fstest.MapFS{"README.md": {Data: []byte("# Contents")}}
	for name, text := range files {
		docs[name] = &fstest.MapFile{Data: []byte(text)}
	}
	return &handler{load: sync.OnceValues(func() (*site, error) { return newSite(onlyDocs(docs), static) })}
}

// browser follows addresses as a browser does, through a proxy at /locks/.
type browser struct {
	t       *testing.T
	manual  http.Handler
	answers map[string]*httptest.ResponseRecorder
}

func browse(t *testing.T, manual http.Handler) *browser {
	return &browser{t, http.StripPrefix("/locks", manual), map[string]*httptest.ResponseRecorder{}}
}

var front = &url.URL{Scheme: "https", Host: "ops.example", Path: "/locks/manual/"}

// follow returns where a link of a page arrives, and the answer there.
func (b *browser) follow(from *url.URL, link string) (*url.URL, *httptest.ResponseRecorder) {
	b.t.Helper()
	to, err := from.Parse(link)
	if err != nil {
		b.t.Fatal(err)
	}
	answer := b.answers[to.RequestURI()]
	if answer == nil {
		answer = httptest.NewRecorder()
		b.manual.ServeHTTP(answer, httptest.NewRequest("GET", to.RequestURI(), nil))
		b.answers[to.RequestURI()] = answer
	}
	if answer.Code == http.StatusFound {
		next, answer := b.follow(to, answer.Header().Get("Location"))
		next.Fragment = cmp.Or(next.Fragment, to.Fragment) // a redirect without an anchor keeps the old one
		return next, answer
	}
	return to, answer
}

func (b *browser) text(link string) string {
	b.t.Helper()
	_, answer := b.follow(front, link)
	return answer.Body.String()
}

// arrives checks that a link leads to a page and a heading that exist.
func (b *browser) arrives(from *url.URL, link string) *url.URL {
	b.t.Helper()
	to, answer := b.follow(from, link)
	hasAnchor := to.Fragment == "" || strings.Contains(answer.Body.String(), ` id="`+to.Fragment+`"`)
	if answer.Code != http.StatusOK || !hasAnchor {
		b.t.Errorf("%s: the link %s is dead: got status %d for %s", from.Path, link, answer.Code, to)
	}
	return to
}

var linkPattern = regexp.MustCompile(` (href|src)="([^"]*)"`)

func TestEachPageCanBeReachedAndHasNoDeadLink(t *testing.T) {
	b := browse(t, own())
	queue, seen := []*url.URL{front}, map[string]bool{front.Path: true}
	followed := map[string]bool{} // all pages are in one directory, so only a link to "#" depends on its page
	for ; len(queue) > 0; queue = queue[1:] {
		from := queue[0]
		body := b.text(from.Path)
		if regexp.MustCompile(`omitted -->[^\n]`).MatchString(body) {
			t.Errorf("%s has HTML within a line, which is left out: put it in backquotes", from.Path)
		}
		for _, m := range linkPattern.FindAllStringSubmatch(body, -1) {
			link := html.UnescapeString(m[2])
			isElsewhere := m[1] == "href" && strings.HasPrefix(link, "https://")
			isOfConsole := strings.HasPrefix(link, "../") // the tests with a browser follow those
			if isElsewhere || isOfConsole || followed[link] {
				continue
			}
			followed[link] = !strings.HasPrefix(link, "#")
			to := b.arrives(from, link)
			if to.Host != front.Host {
				t.Errorf("%s: %s leaves the server", from.Path, link)
			}
			_, answer := b.follow(to, "")
			if !seen[to.Path] && strings.HasPrefix(answer.Header().Get("Content-Type"), "text/html") {
				seen[to.Path] = true
				queue = append(queue, to)
			}
		}
	}

	s, err := own().(*handler).load()
	if err != nil {
		t.Fatal(err)
	}
	for address := range s.pages {
		if !seen[front.Path+address] {
			t.Errorf("no link leads to the page %s", address)
		}
	}
}

func TestPagesInDifferentFoldersCannotShareAName(t *testing.T) {
	_, err := sample(map[string]string{"jobs/a.md": "# A", "start/a.md": "# B"}).(*handler).load()
	if err == nil || !strings.Contains(err.Error(), "a.md") {
		t.Errorf("got %v, want an error that names a.md", err)
	}
}

func TestEachTopicLeadsToItsSection(t *testing.T) {
	b := browse(t, own())
	leads := func(topic, section string) {
		t.Helper()
		name := path.Base(strings.Replace(section, ".md", "", 1))
		if to := b.arrives(front, "../"+explain.Path+topic); to.String() != front.String()+name {
			t.Errorf("%s: got %s, want %s", topic, to, name)
		}
	}
	for _, s := range explain.Sections {
		leads(s.Topic, s.Section)
	}
	for _, state := range jobs.States {
		leads(explain.State(string(state)), explain.Section(explain.State(string(state))))
	}
	leads(explain.State("late"), "docs/jobs/watching-jobs.md#late")
	leads("of/a-newer-version", "docs/operate/troubleshooting.md")
}

func TestConsoleNamesOnlyKnownTopics(t *testing.T) {
	scripts, _ := fs.Glob(static, "js/*.js") // the patterns are valid
	nested, _ := fs.Glob(static, "js/*/*.js")
	named := 0
	for _, name := range append(scripts, nested...) {
		text, err := fs.ReadFile(static, name)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range regexp.MustCompile(`topic="([a-z-]+)"`).FindAllSubmatch(text, -1) {
			named++
			if explain.Section(string(m[1])) == explain.Section("unknown") {
				t.Errorf("%s: unknown topic %s", name, m[1])
			}
		}
	}
	if named == 0 {
		t.Error("found no topics")
	}
}

func TestMarkdownBecomesSafeHTML(t *testing.T) {
	body := browse(t, sample(map[string]string{"examples/a.yaml": "a: b", "a.md": strings.Join([]string{
		"# Title", "## When `run` ends: code_1, [or 2](a.md)", "## Again", "## Again",
		"<script>alert(1)</script>", "Text <img src=x onerror=alert(2)> [script](javascript:alert(3))",
		"![a cat](https://example.com/cat.png) [other](https://example.com/)",
		"[the *vectors*](../core/wire/vectors.json#L1), [example](examples/a.yaml)",
		"[self](../docs/a.md#again)",
		"| key | count |\n| --- | ---: |\n| `a\\|b` | 1 |",
	}, "\n\n")})).text("a")

	for _, want := range []string{
		`<h2 id="when-run-ends-code_1-or-2">`, `<h2 id="again">`, `<h2 id="again-1">`,
		`<p>a cat <a href="https://example.com/" class="external">`,
		`<p>the <em>vectors</em><em class="source"> (core/wire/vectors.json in the source code)</em>, `,
		`<a href="./examples/a.yaml">`, `<a href="./a#again">self`,
		`>a|b</code>`, `align="right"`, `data-label="count"`,
	} {
		if !strings.Contains(body, want) {
			t.Errorf("the page lacks %s", want)
		}
	}
	if found := regexp.MustCompile(`alert|style=|cat\.png`).FindString(body); found != "" {
		t.Errorf("the page has %s", found)
	}
	if t.Failed() {
		t.Log(body)
	}
}

func TestContentsOrderThePages(t *testing.T) {
	b := browse(t, sample(map[string]string{
		"README.md": "# Contents\nSee [C](c.md).\n## Start\n- [Bee](b.md)\n## Jobs\n- [Ay](a.md): like [B](b.md)\n" +
			"## Internals\n- [Sea](c.md)",
		"a.md": "# A", "b.md": "# B", "c.md": "# C",
	}))
	_, contents, _ := strings.Cut(b.text("a"), `<nav class="contents"`)
	names := strings.Fields(regexp.MustCompile(`[^<]*>`).ReplaceAllString(contents, " "))
	if got := strings.ReplaceAll(strings.Join(names, ""), "<", ""); got != "StartBeeJobsAyInternalsSea" {
		t.Errorf("got the contents %s", got)
	}
	if a := b.text("a"); !strings.Contains(a, `rel="prev" href="./b"`) || strings.Contains(a, `rel="next"`) {
		t.Errorf("the last page before the internals has the wrong neighbours:\n%s", a)
	}
}

func TestOtherAddresses(t *testing.T) {
	b := browse(t, own())
	for link, want := range map[string]string{
		"../manual": "", "README.md": "", "COMMANDS.md": "COMMANDS", "start/install.md": "install",
		"load-balancers": "reverse-proxy", "operate/load-balancers.md": "reverse-proxy",
	} {
		if to := b.arrives(front, link); to.Path != front.Path+want {
			t.Errorf("%s: got %s, want the page %q", link, to, want)
		}
	}
	for _, link := range []string{"nothing", "images/", "a/b/c", "a%2Fb", "embed.go", "..%2Fgo.mod"} {
		at, answer := b.follow(front, link)
		search := regexp.MustCompile(`action="([^"]*)"`).FindStringSubmatch(answer.Body.String())
		if answer.Code != http.StatusNotFound || search == nil {
			t.Fatalf("%s: got status %d, want 404 with a search", link, answer.Code)
		}
		b.arrives(at, search[1])
	}
}

// During an upgrade, a load balancer can send the request for such a file to a node of another version.
func TestPagesAcceptOnlyTheirOwnVersionOfEachScriptAndStyleSheet(t *testing.T) {
	_, answer := browse(t, own()).follow(front, "")
	tags := regexp.MustCompile(`<.*"\.\./([^"]+\.(?:css|js))".*>`).FindAllStringSubmatch(answer.Body.String(), -1)
	if len(tags) == 0 {
		t.Fatal("the page loads no files")
	}
	for _, tag := range tags {
		data, err := fs.ReadFile(static, tag[1])
		if err != nil {
			t.Fatal(err)
		}
		sum := sha256.Sum256(data)
		want := `integrity="sha256-` + base64.StdEncoding.EncodeToString(sum[:]) + `"`
		if !strings.Contains(html.UnescapeString(tag[0]), want) {
			t.Errorf("%s lacks %s", tag[0], want)
		}
	}
}

// The server makes the handler at its start, and most nodes never get a request for the manual.
func TestNothingIsLoadedBeforeTheFirstRequest(t *testing.T) {
	if n := testing.AllocsPerRun(1, func() { Handler(nil, static) }); n > 10 {
		t.Errorf("got %v allocations, want at most 10", n)
	}
}
