package lint

import (
	"path"
	"regexp"
	"slices"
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

// measuredPages have all measured figures.
var measuredPages = []string{"docs/performance.md", "docs/guarantees.md"}

// commitHashes returns the words that look like short commit hashes: 7 or 8 hexadecimal digits, with a letter and a digit.
func commitHashes(text string) []string {
	words := regexp.MustCompile("(?:^|[\\s`*(])([0-9a-f]{7,8})\\b").FindAllStringSubmatch(text, -1)
	var hashes []string
	for _, word := range words {
		mixed := strings.ContainsAny(word[1], "abcdef") && strings.ContainsAny(word[1], "0123456789")
		if mixed && word[1] != "ed25519" {
			hashes = append(hashes, word[1])
		}
	}
	return hashes
}

// Releases are called by their versions. Only the table of formats names their commits, each once.
func TestDocumentsNameNoCommits(t *testing.T) {
	t.Parallel()
	sample := "since `35354a9`, not 1048576, defaced, ed25519 or api_9031919a.rs"
	if got := commitHashes(sample); !slices.Equal(got, []string{"35354a9"}) {
		t.Fatalf("hashes of the sample: %q", got)
	}
	for name, text := range documents(t) {
		hashes := commitHashes(text)
		slices.Sort(hashes)
		eachOnce := len(slices.Compact(slices.Clone(hashes))) == len(hashes)
		allowed := name == "docs/compatibility.md" && eachOnce
		if len(hashes) > 0 && !allowed {
			t.Errorf("%s names the commits %v: write the version instead", name, hashes)
		}
	}
}

// measurement matches a number with a unit that only measurements have. A time such as "0.6 s" can also be a limit.
var measurement = regexp.MustCompile(`\d (?:(?:pairs|locks)(?:/s| per second)|ns\b|% of a core|times (?:as fast|faster|slower))|\d\.\d+ (?:µs|times|×)`)

// A figure that stands on two pages is soon outdated on one.
func TestMeasuredFiguresHaveOnePlace(t *testing.T) {
	t.Parallel()
	if got := measurement.FindAllString("9,282 pairs/s, 1.5 times as long, 7.4 µs; a gap of 100 µs", -1); len(got) != 3 {
		t.Fatalf("figures of the sample: %q, want 3", got)
	}
	for name, text := range documents(t) {
		if slices.Contains(measuredPages, name) || name == "README.md" {
			continue
		}
		for line := range strings.Lines(text) {
			if measurement.MatchString(line) {
				t.Errorf("%s: move this figure to docs/performance.md: %s", name, line)
			}
		}
	}
}

// The README repeats three figures, in bold. They must be those of the last run.
func TestReadmeRepeatsThreeCurrentFigures(t *testing.T) {
	t.Parallel()
	texts := documents(t)
	_, speed, _ := strings.Cut(texts["README.md"], "\n## Speed\n")
	speed, _, _ = strings.Cut(speed, "\n## ")
	figures := regexp.MustCompile(`\*\*([\d,.]+) [^*]+\*\*`).FindAllStringSubmatch(speed, -1)
	if len(figures) != 3 {
		t.Fatalf("README.md has %d figures under \"Speed\", want 3", len(figures))
	}
	for _, figure := range figures {
		if !strings.Contains(texts["docs/performance.md"], "**"+figure[1]) {
			t.Errorf("README.md has the figure %s, which is not in bold in docs/performance.md", figure[0])
		}
	}
}

func TestReadmeFitsTwoScreens(t *testing.T) {
	t.Parallel()
	const maxLines, maxWords = 80, 850
	readme := documents(t)["README.md"]
	lines, words := strings.Count(readme, "\n"), len(strings.Fields(strings.ReplaceAll(readme, "|", "")))
	if lines > maxLines || words > maxWords {
		t.Errorf("README.md has %d lines and %d words, want at most %d and %d", lines, words, maxLines, maxWords)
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
		isPage := path.Dir(name) == "docs" && name != contents
		if isPage && listed[name] != 1 {
			t.Errorf("%s lists %s %d times, want one line \"- [Title](page.md): what it answers\"",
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

	quotes := regexp.MustCompile("[*][*]`([^`]+)`[*][*]").FindAllStringSubmatch(documents(t)["docs/troubleshooting.md"], -1)
	for _, quote := range quotes {
		for part := range strings.SplitSeq(quote[1], "…") {
			if !strings.Contains(source.String(), strings.Trim(part, " ,")) {
				t.Errorf("docs/troubleshooting.md quotes %q, which no code prints", quote[1])
			}
		}
	}
	if len(quotes) < 60 {
		t.Errorf("found only %d messages, want at least 60", len(quotes))
	}
}
