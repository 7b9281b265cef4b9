//go:build e2e && linux

package recipetest

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// recipe is a section of docs/libraries/schedulers.md, and the program that contains its code.
type recipe struct {
	name      string   // of the subtest, and the start of its keys: a-z, 0-9 and "-"
	language  string   // as in LANGUAGES
	heading   string   // of its section, without "## "
	sources   []string // the program's files, relative to the root of the repository
	eventLoop bool     // its work can block an event loop

	// prepare builds the program, and starts what both instances share. It is called once, beside that of other recipes.
	prepare func(t *testing.T) program
}

// program says how to start an instance.
type program struct {
	command []string
	dir     string   // optional
	env     []string // NAME=VALUE, beside the test's own variables and those in the package's description
}

var recipes []recipe

func register(r recipe) { recipes = append(recipes, r) }

var sourceBlock = regexp.MustCompile("(?s)```(?:go|python|java|js|javascript|ts|typescript|rust)\n(.*?)```")

func TestTheGuideShowsTheCodeThatRuns(t *testing.T) {
	guide := read(t, "docs/libraries/schedulers.md")
	for _, r := range recipes {
		if !testenv.WantsLanguage(t, r.language) {
			continue
		}
		t.Run(r.name, func(t *testing.T) {
			_, rest, _ := strings.Cut(guide, "\n## "+r.heading+"\n")
			section, _, _ := strings.Cut(rest, "\n## ")
			blocks := sourceBlock.FindAllStringSubmatch(section, -1)
			if len(blocks) == 0 {
				t.Fatalf("docs/libraries/schedulers.md has no code under the heading %q", r.heading)
			}
			source := withoutLayout(read(t, r.sources...))
			for _, block := range blocks {
				if !strings.Contains(source, withoutLayout(block[1])) {
					t.Errorf("this code of docs/libraries/schedulers.md is not in %v:\n%s", r.sources, block[1])
				}
			}
		})
	}
}

// read returns the joined contents of files of the repository.
func read(t *testing.T, paths ...string) string {
	var all strings.Builder
	for _, path := range paths {
		content, err := os.ReadFile(filepath.Join(testenv.Root(t), path))
		if err != nil {
			t.Fatal(err)
		}
		all.Write(content)
	}
	return all.String()
}

func withoutLayout(code string) string { return strings.Join(strings.Fields(code), " ") }
