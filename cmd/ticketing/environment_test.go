package main

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// A crontab sets one environment for commands and programs. A warning about a library's variable would be mailed
// after each run.
func TestCommandsKnowTheVariablesOfTheLibraries(t *testing.T) {
	variable := regexp.MustCompile(`"(TICKETING_[A-Z_]*[A-Z])"`)
	for _, sources := range []string{"client", "clients/python/src", "clients/java/src/main", "clients/rust/src"} {
		var names []string
		err := filepath.WalkDir(filepath.Join("../..", sources), func(path string, _ fs.DirEntry, err error) error {
			isSource := slices.Contains([]string{".go", ".py", ".java", ".rs"}, filepath.Ext(path))
			isTest := strings.HasSuffix(path, "_test.go") || strings.Contains(filepath.ToSlash(path), "/tests")
			if err != nil || !isSource || isTest {
				return err
			}
			text, err := os.ReadFile(path)
			for _, match := range variable.FindAllSubmatch(text, -1) {
				names = append(names, string(match[1]))
			}
			return err
		})
		if err != nil || len(names) == 0 {
			t.Fatalf("%s: found %d variables: %v", sources, len(names), err)
		}
		for _, name := range names {
			p := program{env: []string{name + "=value"}}
			if warnings := p.unknownEnv(); len(warnings) > 0 {
				t.Errorf("%s reads %s: add it to libraryEnv, or the commands warn: %s", sources, name, warnings[0])
			}
		}
	}
}
