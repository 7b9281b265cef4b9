package lint

import (
	"regexp"
	"strings"
	"testing"
)

// documents returns the Markdown files outside of testdata, by their paths.
func documents(t *testing.T) map[string]string {
	texts := map[string]string{}
	for _, f := range tree(t) {
		if strings.HasSuffix(f.path, ".md") && !f.in("testdata") {
			texts[f.path] = string(f.text)
		}
	}
	return texts
}

// The README repeats some measured figures in bold. They must be those of the last run.
func TestReadmeRepeatsCurrentFigures(t *testing.T) {
	t.Parallel()
	texts := documents(t)
	_, speed, _ := strings.Cut(texts["README.md"], "\n## Speed\n")
	speed, _, _ = strings.Cut(speed, "\n## ")
	figures := regexp.MustCompile(`\*\*([\d,.]+) [^*]+\*\*`).FindAllStringSubmatch(speed, -1)
	if len(figures) == 0 {
		t.Fatal(`found no figures under "Speed" in README.md`)
	}
	for _, figure := range figures {
		if !strings.Contains(texts["docs/reference/performance.md"], "**"+figure[1]) {
			t.Errorf("README.md has the figure %s, which is not in bold in docs/reference/performance.md", figure[0])
		}
	}
}

// docs/README.md is the only place that says which page is in which part of the manual.
func TestContentsListEachPageOnce(t *testing.T) {
	t.Parallel()
	const contents = "docs/README.md"
	texts := documents(t)
	entry := regexp.MustCompile(`(?m)^- \[[^]]+\]\(([^)]+)\): \S`)
	listed := map[string]int{}
	for _, match := range entry.FindAllStringSubmatch(texts[contents], -1) {
		listed["docs/"+match[1]]++
	}
	for name := range texts {
		isPage := strings.HasPrefix(name, "docs/") && name != contents
		if isPage && listed[name] != 1 {
			t.Errorf("%s lists %s %d times, want one line \"- [Title](folder/page.md): what it answers\"",
				contents, name, listed[name])
		}
	}
}

// People search troubleshooting.md for the message that they see. It quotes messages as code in bold.
func TestTroubleshootingQuotesRealMessages(t *testing.T) {
	t.Parallel()
	var source strings.Builder
	for _, f := range goTree(t) {
		if !f.isTest() {
			source.Write(f.text)
		}
	}
	for _, f := range tree(t) {
		if strings.HasSuffix(f.path, ".sh.tmpl") { // the installers
			source.Write(f.text)
		}
	}
	// These come from the system or from Go's library.
	source.WriteString("connection refused, no space left, address already in use, permission denied, " +
		"certificate signed by unknown authority, certificate is valid for, doesn't contain any IP SANs")

	quotes := regexp.MustCompile("[*][*]`([^`]+)`[*][*]").FindAllStringSubmatch(documents(t)["docs/operate/troubleshooting.md"], -1)
	for _, quote := range quotes {
		for part := range strings.SplitSeq(quote[1], "…") {
			if !strings.Contains(source.String(), strings.Trim(part, " ,")) {
				t.Errorf("docs/operate/troubleshooting.md quotes %q, which no code prints", quote[1])
			}
		}
	}
	if len(quotes) == 0 {
		t.Error("found no quoted messages")
	}
}
