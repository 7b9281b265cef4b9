package lint

import (
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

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
	isInFolder := path.Dir(path.Dir(name)) == "docs"
	return isInFolder || slices.Contains([]string{"docs/README.md", "CHANGELOG.md", "dashboards/README.md", "dashboards/RUNBOOK.md"}, name)
}

// The reader of the console or the help has no source code, so a link out of the manual would be dead.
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
				t.Errorf("%s links to %s, which the console doesn't serve: remove the link", name, page)
			}
		}
	}
}

// A bundle has no copy of the manual, so its README names the manual's sections by their titles.
func TestBundleReadmeNamesOnlySectionsThatExist(t *testing.T) {
	t.Parallel()
	const readme = "deploy/templates/guide.md.tmpl"
	headings := map[string]bool{}
	var named [][]string
	for _, f := range tree(t) {
		if f.path == readme {
			named = regexp.MustCompile(`"([^"]+)"\s+in\s+the\s+manual`).FindAllStringSubmatch(string(f.text), -1)
		}
		if isServed(f.path) {
			for _, heading := range headingLine.FindAllStringSubmatch(string(f.text), -1) {
				headings[heading[1]] = true
			}
		}
	}
	if len(named) == 0 {
		t.Fatalf("found no titles in %s", readme)
	}
	for _, title := range named {
		if !headings[title[1]] {
			t.Errorf("%s names the section %q, which the manual doesn't have", readme, title[1])
		}
	}
}
