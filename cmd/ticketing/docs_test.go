package main

import (
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/help"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
)

func TestTroubleshootingHasEachExitCode(t *testing.T) {
	var documented []string
	for line := range strings.Lines(clitest.SectionOf(clitest.Document(t, "docs/operate/troubleshooting.md"), "## Exit codes\n")) {
		row := regexp.MustCompile(`^\| (\d\S*) \|`).FindStringSubmatch(line)
		if row != nil {
			documented = append(documented, row[1])
		}
	}
	var want []string
	for _, table := range help.ExitCodeTables(newRoot(clitest.NewProgram())) {
		for _, c := range table.Codes {
			if c.Code != "0" && c.Code != "0-255" {
				want = append(want, c.Code)
			}
		}
	}
	slices.Sort(documented)
	slices.Sort(want)
	if want = slices.Compact(want); !slices.Equal(documented, want) {
		t.Errorf("troubleshooting.md has rows for the exit codes %v, want %v", documented, want)
	}
}

// Each variable that the commands' source names is in "ticketing help environment", or is a setting of serve.
func TestHelpHasEachVariable(t *testing.T) {
	listed := append(cli.KnownEnv(), "HOME", "SUDO_USER", "INVOCATION_ID") // the system sets them, not the user
	for _, table := range help.EnvTables(newRoot(clitest.NewProgram())) {
		for _, v := range table.Variables {
			listed = append(listed, v.Name)
		}
	}
	variable := regexp.MustCompile(`"(TICKETING_[A-Z_]*[A-Z])[="]|[eE]nv\("([A-Z_]+)"\)`)
	var files []string
	for _, pattern := range []string{"*.go", "internal/*cmd/*.go", "internal/cli/*.go", "internal/cli/*/*.go"} {
		matches, _ := fs.Glob(os.DirFS(clitest.Path(".")), "cmd/ticketing/"+pattern) // the patterns are valid
		files = append(files, matches...)
	}
	found := 0
	for _, file := range files {
		if strings.HasSuffix(file, "_test.go") {
			continue
		}
		for _, match := range variable.FindAllStringSubmatch(clitest.Document(t, file), -1) {
			found++
			if name := match[1] + match[2]; !slices.Contains(listed, name) {
				t.Errorf("%s uses %s: add it to a list of help.EnvTables", file, name)
			}
		}
	}
	if found < 20 {
		t.Errorf("found only %d variables, want at least 20", found)
	}
}

// Each TICKETING_ variable in the documents and in the help exists. A name that ends in "_" stands for several.
func TestDocumentedVariablesExist(t *testing.T) {
	known := append(cli.KnownEnv(), "TICKETING_UID", "TICKETING_GID", "TICKETING_TEST_") // see foreignEnv in package cli
	for source, text := range documentation(t) {
		for _, name := range regexp.MustCompile(`\bTICKETING_[A-Z_]*`).FindAllString(text, -1) {
			exists := slices.ContainsFunc(known, func(k string) bool {
				return k == name || strings.HasSuffix(name, "_") && strings.HasPrefix(k, name)
			})
			if !exists {
				t.Errorf("%s: unknown variable %s", source, name)
			}
		}
	}
}

// documentation returns the Markdown documents and the source of the help by file name, and the flags of each command.
func documentation(t *testing.T) map[string]string {
	texts := map[string]string{}
	for _, pattern := range []string{
		"*.md", "docs/*.md", "docs/*/*.md", "dashboards/*.md", "clients/*/README.md", "*/DESIGN.md", "*/*/DESIGN.md",
		"cmd/ticketing/help/*.md",
	} {
		files, err := fs.Glob(os.DirFS(clitest.Path(".")), pattern)
		if err != nil || len(files) == 0 {
			t.Fatalf("%s: got %d documents: %v", pattern, len(files), err)
		}
		for _, file := range files {
			texts[file] = clitest.Document(t, file)
		}
	}
	for name, cmd := range commands() {
		texts["flags of "+name] = cmd.Flags().FlagUsages()
	}
	return texts
}
