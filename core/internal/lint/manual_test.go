package lint

import (
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// Fewer than one in tableShare words of the guides stand in a table.
const tableShare = 5

// guideParts are the parts of the user's manual that people read through. With "Reference", they are the whole manual.
var guideParts = []string{"Start", "Jobs", "Libraries", "Operate"}

var (
	listedPage = regexp.MustCompile(`(?m)^- \[[^]]+\]\(([^)#]+\.md)\)`)
	fencedCode = regexp.MustCompile("(?ms)^ *```.*?^ *```")
	tableRow   = regexp.MustCompile(`(?m)^ {0,3}\|.*`) // with more spaces, the line is code
)

// pagesOf returns the pages that a table of contents lists in one part.
func pagesOf(contents, part string) (pages []string) {
	_, list, _ := strings.Cut(contents, "\n## "+part+"\n")
	list, _, _ = strings.Cut(list, "\n## ")
	for _, link := range listedPage.FindAllStringSubmatch(list, -1) {
		pages = append(pages, link[1])
	}
	return pages
}

// countWords returns the words of a page, as wc -w counts them, and how many of them stand in tables.
func countWords(text string) (all, inTables int) {
	for _, row := range tableRow.FindAllString(fencedCode.ReplaceAllString(text, ""), -1) {
		inTables += len(strings.Fields(row))
	}
	return len(strings.Fields(text)), inTables
}

func TestManualIsMostlySentences(t *testing.T) {
	t.Parallel()
	const sample = "\n## Start\n- [A](a.md): see [B](b.md)\n## Jobs\n- [C](c.md)\n| a b |\n```\n| c\n```\n    | d\n"
	if got := pagesOf(sample, "Start"); !slices.Equal(got, []string{"a.md"}) {
		t.Fatalf("pages of the sample: %q", got)
	}
	if all, inTables := countWords(sample); all != 20 || inTables != 4 {
		t.Fatalf("the sample has %d words and %d in tables, want 20 and 4", all, inTables)
	}

	texts := documents(t)
	var manualWords, guideWords, guideTableWords int
	for _, part := range slices.Concat(guideParts, []string{"Reference"}) {
		pages := pagesOf(texts["docs/README.md"], part)
		if len(pages) == 0 {
			t.Errorf("docs/README.md lists no pages under %q", part)
		}
		for _, page := range pages {
			text, found := texts[path.Join("docs", page)]
			if !found {
				t.Errorf("docs/README.md lists %s, which doesn't exist", page)
			}
			all, inTables := countWords(text)
			t.Logf("%s: %s has %d words, %d in tables", part, page, all, inTables)
			manualWords += all
			if slices.Contains(guideParts, part) {
				guideWords += all
				guideTableWords += inTables
			}
		}
	}

	t.Logf("the manual has %d words; the guides have %d, %d in tables", manualWords, guideWords, guideTableWords)
	if guideTableWords*tableShare >= guideWords {
		t.Errorf("want under 1/%d of the guides' words in tables: write sentences instead", tableShare)
	}
}

var linkTarget = regexp.MustCompile(`\]\(([^)#\s]+)`)

// linkedPages returns the project's Markdown files to which a document links, by their paths.
func linkedPages(name, text string) (pages []string) {
	for _, link := range linkTarget.FindAllStringSubmatch(text, -1) {
		target := link[1]
		isOwnPage := strings.HasSuffix(target, ".md") && !strings.Contains(target, "://")
		if isOwnPage {
			pages = append(pages, path.Join(path.Dir(name), target))
		}
	}
	return pages
}

// isServed reports whether the console serves a Markdown file.
func isServed(name string) bool {
	return path.Dir(name) == "docs" || name == "dashboards/README.md" || name == "dashboards/RUNBOOK.md"
}

// The reader of the console or the help has no source code, so a link out of the manual would hide a rule.
func TestManualLinksOnlyToPagesThatItServes(t *testing.T) {
	t.Parallel()
	sample := "[a](b.md#c) [d](#e) [f](../x/DESIGN.md) [g](g.json) [h](https://example.com/h.md) [i](../README.md)"
	want := []string{"docs/b.md", "x/DESIGN.md", "README.md"}
	got := linkedPages("docs/a.md", sample)
	if !slices.Equal(got, want) {
		t.Fatalf("pages of the sample: got %q, want %q", got, want)
	}

	for name, text := range documents(t) {
		isForUsers := isServed(name) || path.Dir(name) == "cmd/ticketing/help"
		if !isForUsers {
			continue
		}
		for _, page := range linkedPages(name, text) {
			if !isServed(page) {
				t.Errorf("%s links to %s, which the console doesn't serve: put the rule into the manual", name, page)
			}
		}
	}
}
