package lint

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	codeBlock     = regexp.MustCompile("(?ms)^```.*?^```")
	headingLine   = regexp.MustCompile(`(?m)^#{1,6} +(.*?) *$`)
	linkInHeading = regexp.MustCompile(`\[([^]]*)\]\([^)]*\)`)
	notInAnchor   = regexp.MustCompile(`[^\p{L}\p{N}_ -]`)
)

// anchors returns the anchors that GitHub gives to the headings of a Markdown text.
func anchors(text string) map[string]bool {
	found := map[string]bool{}
	seen := map[string]int{}
	text = codeBlock.ReplaceAllString(text, "")
	for _, m := range headingLine.FindAllStringSubmatch(text, -1) {
		heading := linkInHeading.ReplaceAllString(m[1], "$1")
		heading = notInAnchor.ReplaceAllString(strings.ToLower(heading), "")
		anchor := strings.ReplaceAll(heading, " ", "-")
		if n := seen[anchor]; n > 0 {
			found[fmt.Sprintf("%s-%d", anchor, n)] = true
		}
		seen[anchor]++
		found[anchor] = true
	}
	return found
}

// deadLinks returns the links of a Markdown file to files or headings of this project that don't
// exist. dir is the file's directory.
func deadLinks(text, dir string) []string {
	var dead []string
	headings := map[string]map[string]bool{} // by the name of the linked file
	for _, m := range regexp.MustCompile(`\]\(([^)#\s]*)(?:#([^)\s]*))?\)`).FindAllStringSubmatch(text, -1) {
		name, anchor := m[1], m[2]
		target := filepath.Join(dir, name)
		if strings.Contains(name, "://") {
			continue
		}
		linked := []byte(text)
		if name != "" {
			if _, err := os.Stat(target); err != nil {
				dead = append(dead, name)
				continue
			}
			if anchor != "" {
				linked, _ = os.ReadFile(target)
			}
		}
		if anchor != "" && headings[name] == nil {
			headings[name] = anchors(string(linked))
		}
		if anchor != "" && !headings[name][anchor] {
			dead = append(dead, name+"#"+anchor)
		}
	}
	return dead
}

func TestDocumentsHaveNoDeadLinks(t *testing.T) {
	sample := "# When `run` ends: exit code 1\n```\n# no heading\n```\n" +
		"[a](doc.go) [b](nowhere.md) [c](https://example.com#x) [d](#when-run-ends-exit-code-1) [e](#no-heading) " +
		"[f](../../../README.md#nowhere) [g](../../../README.md)"
	want := []string{"nowhere.md", "#no-heading", "../../../README.md#nowhere"}
	if got := deadLinks(sample, "."); !slices.Equal(got, want) {
		t.Errorf("dead links of the sample: got %q, want %q", got, want)
	}
	for _, f := range tree(t) {
		if !strings.HasSuffix(f.path, ".md") {
			continue
		}
		for _, link := range deadLinks(string(f.text), filepath.Join(root, f.folder())) {
			t.Errorf("%s: dead link: %s", f.path, link)
		}
	}
}
