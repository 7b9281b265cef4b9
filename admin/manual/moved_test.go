package manual

import (
	"html"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/admin/manual/explain"
)

// linkTo returns the console's link for a page or section of the project, such as docs/start/install.md#uninstall-a-node.
func linkTo(name string) string {
	file, anchor, _ := strings.Cut(name, "#")
	return strings.TrimSuffix("./"+addressOf(file)+"#"+anchor, "#")
}

// signpostAt returns the link of the signpost that an address shows, or "".
func (b *browser) signpostAt(address *url.URL) string {
	pattern := regexp.MustCompile(`class="signpost" id="` + regexp.QuoteMeta(address.Fragment) + `">[^<]*<a href="([^"]*)"`)
	match := pattern.FindStringSubmatch(b.text(address.String()))
	if match == nil {
		return ""
	}
	return html.UnescapeString(match[1])
}

// checkMove checks that the new name is a real page or section, and that the old link leads there in at most one step.
func (b *browser) checkMove(m move) {
	b.t.Helper()
	want := b.arrives(front, linkTo(m.to))
	if b.signpostAt(want) != "" {
		b.t.Errorf("%s leads to %s, which has moved too: name today's place", m.from, m.to)
	}

	got := b.arrives(front, linkTo(m.from))
	link := b.signpostAt(got)
	if link != "" {
		got = b.arrives(got, link)
	}
	if got.String() != want.String() {
		b.t.Errorf("%s: got %s, want %s", m.from, got, want)
	}
}

func TestEachOldLinkLeadsToItsNewPlace(t *testing.T) {
	b := browse(t, own())
	moves := readMoves(movedText)
	if len(moves) == 0 {
		t.Fatal("found no lines in moved.txt")
	}
	for _, m := range moves {
		b.checkMove(m)
	}
}

func TestLinksToARemovedPageStillWork(t *testing.T) {
	manual := sample(map[string]string{"new.md": "# New\n## Kept\n## Renamed", "other.md": "# Other\n## Far"})
	s, err := manual.(*handler).load()
	if err != nil {
		t.Fatal(err)
	}
	moves := []move{
		{"docs/old.md#kept", "docs/new.md#kept"},
		{"docs/old.md#first-name", "docs/new.md#renamed"},
		{"docs/old.md#far", "docs/other.md#far"},
		{"docs/old.md", "docs/new.md"},
	}
	s.addMoves(moves)

	b := browse(t, manual)
	for _, m := range moves {
		b.checkMove(m)
	}
	for _, file := range []string{"old.md", "jobs/old.md"} { // the help names the files
		to := b.arrives(front, file)
		if to.Path != front.Path+"new" {
			t.Errorf("%s: got %s, want the page new", file, to)
		}
	}
}

// releasedLinks returns the pages of all released versions, and the sections and topics that those versions print.
// testdata/record.sh finds them, except where a message names a section by its title.
func releasedLinks(t *testing.T) []string {
	t.Helper()
	list, err := os.ReadFile("testdata/released-links.txt")
	if err != nil {
		t.Fatal(err)
	}
	return strings.Fields(string(list))
}

func TestLinksThatAReleasePrintsLeadToTheirSection(t *testing.T) {
	b := browse(t, own())
	for _, link := range releasedLinks(t) {
		if strings.Contains(link, "#") {
			b.arrives(front, linkTo(link))
		}
	}
	if t.Failed() {
		t.Log("add a line to moved.txt for each dead link")
	}
}

func TestTopicsThatAReleasePrintsAreKnown(t *testing.T) {
	known := map[string]bool{}
	for _, s := range explain.Sections {
		known[s.Topic] = true
	}
	for _, link := range releasedLinks(t) {
		topic, isTopic := strings.CutPrefix(link, "topic/")
		if isTopic && !known[topic] {
			t.Errorf("explain.Sections lacks the released topic %s", topic)
		}
	}
}

// A browser shows the top of a page that lacks the anchor.
func TestAnyOtherOldLinkOpensAPage(t *testing.T) {
	b := browse(t, own())
	for _, link := range releasedLinks(t) {
		if !strings.HasSuffix(link, ".md") {
			continue
		}
		_, answer := b.follow(front, linkTo(link+"#a-removed-section"))
		if answer.Code != http.StatusOK {
			t.Errorf("%s: got status %d: add the page that covers its subject to moved.txt", link, answer.Code)
		}
	}
}

// A move that names today's anchor has to follow each change of that heading, which only a printed link is worth.
func TestOnlyPrintedLinksAreMovedToASection(t *testing.T) {
	released := releasedLinks(t)
	for _, m := range readMoves(movedText) {
		isPrinted := strings.Contains(m.from, "#") && slices.Contains(released, m.from)
		namesSection := strings.Contains(m.to, "#")
		switch {
		case isPrinted && !namesSection:
			t.Errorf("moved.txt: a release prints %s, so name a section of %s", m.from, m.to)
		case !isPrinted && namesSection:
			t.Errorf("moved.txt: no release prints %s, so remove its line or name only the new page", m.from)
		}
	}
}
