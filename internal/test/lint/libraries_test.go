package lint

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// librarySources are the columns of the table that compares the libraries, in their order.
var librarySources = []struct{ language, folder, suffix string }{
	{"Go", "client/", ".go"},
	{"Rust", "clients/rust/src/", ".rs"},
	{"Python", "clients/python/src/", ".py"},
	{"Java", "clients/java/src/main/", ".java"},
	{"Node", "clients/node/src/", ".ts"},
}

// libraryCode returns the source below a folder, without tests, lines of comment and docstrings.
func libraryCode(files []file, folder, suffix string) string {
	comments := regexp.MustCompile(`(?m)^\s*(//|# |/\*|\* ).*$|(?s:""".*?""")`)
	var code strings.Builder
	for _, f := range files {
		inLibrary := strings.HasPrefix(f.path, folder) && strings.HasSuffix(f.path, suffix)
		if inLibrary && !f.isTest() && !f.in("tests") {
			code.Write(comments.ReplaceAll(f.text, nil))
		}
	}
	return code.String()
}

// tableColumn returns the cells of one column of a text's only table, starting with its heading.
func tableColumn(page string, column int) (cells []string) {
	for line := range strings.Lines(page) {
		row := strings.Split(line, "|")[1:]
		if column < len(row) {
			cells = append(cells, row[column])
		}
	}
	return cells
}

func TestTheTablesOfErrorsUseRealNames(t *testing.T) {
	checkErrorNames(t, "docs/libraries/libraries.md", "What an error says about the lock")
	checkErrorNames(t, "docs/libraries/library-jobs.md", "Errors of jobs")
}

// checkErrorNames checks that the libraries have the names in the table below a heading.
func checkErrorNames(t *testing.T, page, heading string) {
	_, rest, _ := strings.Cut(documents(t)[page], "\n## "+heading+"\n")
	section, _, _ := strings.Cut(rest, "\n## ")
	files := tree(t)
	for i, library := range librarySources {
		words := regexp.MustCompile(`\w+`).FindAllString(libraryCode(files, library.folder, library.suffix), -1)
		cells := tableColumn(section, i+1)
		if len(cells) == 0 || !strings.Contains(cells[0], "["+library.language+"]") {
			t.Fatalf("%s: column %d must be that of %s", page, i+2, library.language)
		}
		names := regexp.MustCompile("`([^`]+)`").FindAllStringSubmatch(strings.Join(cells, "\n"), -1)
		if len(names) == 0 {
			t.Errorf("%s: the column of %s has no names", page, library.language)
		}
		for _, name := range names {
			if !slices.Contains(words, name[1]) {
				t.Errorf("%s: %s is not in the code of the %s library", page, name[1], library.language)
			}
		}
	}
}
