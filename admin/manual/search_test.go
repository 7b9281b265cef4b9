package manual

import (
	"fmt"
	"math"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"
)

var resultPattern = regexp.MustCompile(`<li><a href="\./([^"]*)">\s*<small>`)

// find returns the addresses of the results, and the page.
func (b *browser) find(query string) (found []string, body string) {
	body = b.text("search?q=" + url.QueryEscape(query))
	for _, m := range resultPattern.FindAllStringSubmatch(body, -1) {
		found = append(found, m[1])
	}
	return found, body
}

// ownIndex returns the index of the program's manual.
func ownIndex(t *testing.T) *index {
	s, err := own().(*handler).load()
	if err != nil {
		t.Fatal(err)
	}
	return s.index
}

func searchSample(t *testing.T) *browser {
	return browse(t, sample(map[string]string{
		"README.md": "# Contents\n## Operate\n- [Guide](guide.md): backups\n## Internals\n- [Wire](wire.md)",
		"guide.md": "# Guide\n## Chatter\nA backup, a backup and a backup. " +
			"The connection is good, and nothing is refused.\n" +
			"## Backups\nSave a snapshot.\n## Flags\n- `--late-after TIME`: wait\n" +
			"## Advice\nUse `--late-after`, yes, `--late-after`.\n" +
			"## Tardy\nIt is late, after all, and late after ten.\n" +
			"## Long\n" + strings.Repeat("before ", 100) + "a <needle> & `<b>` " + strings.Repeat("behind ", 100),
		"troubleshooting.md": "# Cures\n## Not connected\n**`connection refused`**: Start it.\n" +
			"## Skipped\n`started … after its tick`",
		"wire.md": "# Wire\n## Backups\nThe bytes.",
	}))
}

func TestSearchRanksHeadingsAndMessagesFirst(t *testing.T) {
	b := searchSample(t)
	for query, first := range map[string]string{
		"backup":                     "guide#backups wire#backups guide#chatter",
		"how to back up":             "guide#backups",
		"BACKU":                      "guide#backups wire#backups guide#chatter",
		"how do I save my snapshots": "guide#backups",
		"connection refused":         "troubleshooting#not-connected guide#chatter",
		"--late-after":               "guide#flags guide#advice guide#tardy",
		"ticketing flags":            "guide#flags",
		"dump":                       "guide#backups",
		"zebra":                      "",

		"10.0.0.7:5225: connection refused, nothing is good": "troubleshooting#not-connected guide#chatter",
		"nightly-report started 12m after its tick":          "troubleshooting#skipped",
	} {
		got, _ := b.find(query)
		want := strings.Fields(first)
		if !slices.Equal(got[:min(len(got), max(1, len(want)))], want) {
			t.Errorf("%s: got %v, want first %s", query, got, want)
		}
	}
}

func TestExcerptsSurroundTheMatch(t *testing.T) {
	_, body := searchSample(t).find("b zebra")
	want := `<p>… (before ){7}a &amp; &lt;<mark>b</mark>&gt; (behind ){31}…</p>`
	if !regexp.MustCompile(want).MatchString(body) || !strings.Contains(body, "<s>zebra</s>") {
		t.Errorf("want %s and the unknown word, got:\n%s", want, body)
	}
}

func TestQueryIsOnlyText(t *testing.T) {
	b := searchSample(t)
	long := strings.Repeat("é", 2*maxQuery)
	for _, query := range []string{"", " ", ".*", "[", `\`, "%", "…", "\xff\x00", "İẞ", long} {
		if found, body := b.find(query); len(found) > 0 || !strings.Contains(body, `class="count"`) {
			t.Errorf("%q: got %v in:\n%s", query, found, body)
		}
	}
	found, body := b.find(`"><script>backup{{.}}</script>`)
	if len(found) == 0 || strings.Contains(body, "<script>") {
		t.Errorf("got %v in:\n%s", found, body)
	}
}

func TestALongQueryIsCutToItsLimits(t *testing.T) {
	var many strings.Builder
	for i := range maxQuery {
		fmt.Fprintf(&many, "w%d ", i)
	}
	s, err := sample(map[string]string{"guide.md": "# Guide\n" + many.String()}).(*handler).load()
	if err != nil {
		t.Fatal(err)
	}
	q := s.index.read(many.String())
	if len(q.text) > maxQuery || len(q.terms) != maxTerms {
		t.Errorf("got %d bytes and %d terms, want at most %d and exactly %d", len(q.text), len(q.terms), maxQuery, maxTerms)
	}
}

func TestOnePageDoesNotFillTheFirstPlaces(t *testing.T) {
	const sections = "\n## One\nA zebra.\n## Two\nA zebra."
	got, _ := browse(t, sample(map[string]string{"a.md": "# First" + sections, "b.md": "# Second" + sections})).find("zebra")
	want := []string{"a#one", "b#one", "a#two", "b#two"}
	if !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestOnlyAFewSearchesWait(t *testing.T) {
	manual := sample(map[string]string{"guide.md": "# Guide\nA backup."}).(*handler)
	s, err := manual.load()
	if err != nil {
		t.Fatal(err)
	}
	statuses := make(chan int, maxSearches+1)
	search := func() {
		answer := httptest.NewRecorder()
		manual.ServeHTTP(answer, httptest.NewRequest("GET", "/manual/search?q=backup", nil))
		statuses <- answer.Code
	}
	want := func(status int) {
		t.Helper()
		select {
		case got := <-statuses:
			if got != status {
				t.Fatalf("got status %d, want %d", got, status)
			}
		case <-time.After(time.Minute):
			t.Fatalf("got no answer, want status %d", status)
		}
	}

	s.index.searching.Lock() // like a slow search
	for range maxSearches + 1 {
		go search()
	}
	want(http.StatusServiceUnavailable)

	s.index.searching.Unlock()
	for range maxSearches {
		want(http.StatusOK)
	}
	search()
	want(http.StatusOK)
}

// People paste the message that they see. Each one that the page of cures has in bold must lead there at once.
func TestEachQuotedMessageFindsItsCure(t *testing.T) {
	b := browse(t, own())
	page, err := compiledIn(nil).read("docs/operate/" + curesPage + ".md")
	if err != nil {
		t.Fatal(err)
	}
	messages := regexp.MustCompile("[*][*]`([^`]+ [^`]+)`[*][*]").FindAllStringSubmatch(string(page), -1)
	if len(messages) == 0 {
		t.Fatal("found no quoted messages")
	}
	for _, m := range messages {
		found, _ := b.find("ticketing: billing/export: " + strings.ReplaceAll(m[1], "…", "42"))
		if len(found) == 0 || !strings.HasPrefix(found[0], curesPage+"#") {
			t.Errorf("%s: got %v", m[1], found[:min(3, len(found))])
		}
	}
}

func TestAContractionIsTheSamePhraseAsItsLongForm(t *testing.T) {
	for short, long := range map[string]string{
		"My job didn't run":     "my job did not run",
		"It doesn’t start":      "it does not start",
		"Don't repeat a job":    "do not repeat a job",
		"A lock isn't enough":   "a lock is not enough",
		"My job wasn't started": "my job was not started",
	} {
		if phraseOf(short) != phraseOf(long) {
			t.Errorf("%q gives %q, but %q gives %q", short, phraseOf(short), long, phraseOf(long))
		}
	}
}

func TestANegationNeedsNoApostrophe(t *testing.T) {
	want := phraseOf("can't connect").subject()
	for _, text := range []string{"cannot connect", "cant connect", "doesnt connect", "wont connect"} {
		got := phraseOf(text).subject()
		if got != want {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}

func TestAPastedErrorLeadsToTheCommandThatItNames(t *testing.T) {
	manual := sample(map[string]string{
		"COMMANDS.md":        "# Commands\n## run\nRuns.\n## jobs pause\nPauses.",
		"guide.md":           "# Guide\n## Files\nA file may be too large.",
		"troubleshooting.md": "# Cures\n## Not connected\n**`connection refused`**: Start it.",
	})
	for query, want := range map[string]string{
		"ticketing jobs pause: zebra":                            "COMMANDS#jobs-pause",
		"Dec 29 web1 sh[7]: ticketing jobs pause: zebra":         "COMMANDS#jobs-pause",
		"ticketing jobs pause: the file is too large":            "COMMANDS#jobs-pause",
		"$ ticketing run file\nticketing run: the file is large": "COMMANDS#run",
		"ticketing run: 192.0.2.7:5225: connection refused":      "troubleshooting#not-connected COMMANDS#run",
		"ticketing zebra: the file is too large":                 "guide#files",
	} {
		got, body := browse(t, manual).find(query)
		if !strings.HasPrefix(strings.Join(got, " "), want) {
			t.Errorf("%s: got %v, want first %s in:\n%s", query, got, want, body)
		}
	}
}

func FuzzSearch(f *testing.F) {
	f.Add("ticketing run: how do I back up İ…")
	b, err := load(onlyDocs(fstest.MapFS{
		"README.md":   {Data: []byte("# Contents")},
		"COMMANDS.md": {Data: []byte("# Commands\n## run\nSave a backup, **`if … fails`**.")},
	}))
	if err != nil {
		f.Fatal(err)
	}
	f.Fuzz(func(t *testing.T, query string) {
		for _, r := range b.index.search(query).Results {
			if math.IsNaN(r.score) || r.score <= 0 {
				t.Errorf("%s has the score %v", r.Href(), r.score)
			}
		}
	})
}
