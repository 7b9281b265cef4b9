package main

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func document(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestTroubleshootingHasEachExitCode(t *testing.T) {
	var documented []string
	for line := range strings.Lines(sectionOf(document(t, "../../docs/troubleshooting.md"), "## Exit codes\n")) {
		row := regexp.MustCompile(`^\| (\d\S*) \|`).FindStringSubmatch(line)
		if row != nil {
			documented = append(documented, row[1])
		}
	}
	var want []string
	for _, table := range exitCodeTables(newRoot(newTestProgram())) {
		for _, c := range table.codes {
			if c.code != "0" && c.code != "0-255" {
				want = append(want, c.code)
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
	listed := append(knownEnv(), "SUDO_USER") // sudo sets it, not the user
	for _, table := range envTables(newRoot(newTestProgram())) {
		for _, v := range table.variables {
			listed = append(listed, v.name)
		}
	}
	variable := regexp.MustCompile(`"(TICKETING_[A-Z_]*[A-Z])[="]|[eE]nv\("([A-Z_]+)"\)`)
	files, _ := filepath.Glob("*.go")
	found := 0
	for _, file := range files {
		if strings.HasSuffix(file, "_test.go") {
			continue
		}
		for _, match := range variable.FindAllStringSubmatch(document(t, file), -1) {
			found++
			if name := match[1] + match[2]; !slices.Contains(listed, name) {
				t.Errorf("%s uses %s: add it to a list of envTables", file, name)
			}
		}
	}
	if found < 20 {
		t.Errorf("found only %d variables, want at least 20", found)
	}
}

// Each TICKETING_ variable in the documents and in the help exists. A name that ends in "_" stands for several.
func TestDocumentedVariablesExist(t *testing.T) {
	known := append(knownEnv(), "TICKETING_UID", "TICKETING_GID", "TICKETING_TEST_") // see foreignEnv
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
		"*.md", "docs/*.md", "dashboards/*.md", "clients/*/README.md", "*/DESIGN.md", "*/*/DESIGN.md",
		"cmd/ticketing/help/*.md",
	} {
		files, err := filepath.Glob("../../" + pattern)
		if err != nil || len(files) == 0 {
			t.Fatalf("%s: got %d documents: %v", pattern, len(files), err)
		}
		for _, file := range files {
			texts[file] = document(t, file)
		}
	}
	for name, cmd := range commands() {
		texts["flags of "+name] = cmd.Flags().FlagUsages()
	}
	return texts
}

// sectionOf returns the text between a heading and the next heading of level 2.
func sectionOf(doc, heading string) string {
	_, rest, _ := strings.Cut(doc, "\n"+heading)
	section, _, _ := strings.Cut(rest, "\n## ")
	return section
}
