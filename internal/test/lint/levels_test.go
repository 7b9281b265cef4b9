package lint

import (
	"regexp"
	"strings"
	"testing"
)

// featureLevel also matches across a line break in a comment.
var featureLevel = regexp.MustCompile(`(?i)feature[\s/*#!-]+level`)

// publicDocs matches the documentation in a library's source. In Go, it leaves out the comments of private functions.
var publicDocs = map[string]*regexp.Regexp{
	".go":   regexp.MustCompile(`(?m)(^\t*//.*\n)+\t*(package |(func (\(.*?\) )?|type |var |const )?[A-Z])`),
	".rs":   regexp.MustCompile(`(?m)(^ *//!.*\n)+|(^ *///.*\n)+( *#\[.*\n)* *(pub |[A-Z]\w*[,( ])`),
	".py":   regexp.MustCompile(`(?s)""".*?"""`),
	".java": regexp.MustCompile(`/\*\*([^*]|\*[^/])*\*/`),
	".ts":   regexp.MustCompile(`/\*\*([^*]|\*[^/])*\*/`),
}

// textForProgrammers returns the part of f that users of the libraries or of the lock commands read.
func textForProgrammers(f file) string {
	for _, start := range []string{
		"docs/libraries/", "docs/jobs/", "cmd/ticketing/help/locks.md", "cmd/ticketing/help/jobs.md",
	} {
		if strings.HasPrefix(f.path, start) {
			return string(f.text)
		}
	}
	for _, library := range librarySources {
		inLibrary := strings.HasPrefix(f.path, library.folder) && strings.HasSuffix(f.path, library.suffix)
		isPrivate := f.in("wire") || f.base() == "requests.rs" // Rust's private modules have pub items too
		if inLibrary && !isPrivate && !f.isTest() && !f.in("tests") {
			return strings.Join(publicDocs[library.suffix].FindAllString(string(f.text), -1), "\n")
		}
	}
	return ""
}

// Only admins can raise the level, and the error of a request that needs a higher one says so.
func TestTextsForProgrammersDoNotMentionFeatureLevels(t *testing.T) {
	for _, f := range tree(t) {
		if featureLevel.MatchString(textForProgrammers(f)) {
			t.Errorf("%s: only the texts for admins may mention feature levels", f.path)
		}
	}
}
