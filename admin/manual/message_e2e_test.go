//go:build e2e

package manual

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// leads returns where the first three results for a pasted text lead: to a passage that quotes and explains it,
// to the section of its command, to another one that has the same words in a row, or nowhere.
func (x *index) leads(text, command string) string {
	q := x.read(text)
	results := x.rank(q)
	for i, r := range results[:min(3, len(results))] {
		_, score := x.byHref[r.Href()].quoting(q.text)
		switch {
		case i == 0 && score > forMessage+forExplained:
			return "passage"
		case strings.HasPrefix(r.Href(), "./"+command):
			return "command"
		case x.byHref[r.Href()].says(q.phrase):
			return "words"
		}
	}
	return "nowhere"
}

// The golden files of the commands have the errors of real runs, with their advice.
func TestEachErrorOfARealRunLeadsToItsPassageOrCommand(t *testing.T) {
	x := ownIndex(t)
	errorPattern := regexp.MustCompile(`(?m)^ticketing ([a-z][a-z -]*): .*(\n  .*)*`)
	counts := map[string]int{}
	err := filepath.WalkDir("../../cmd/ticketing", func(file string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(file) != ".golden" {
			return err
		}
		output, err := os.ReadFile(file)
		for _, m := range errorPattern.FindAllStringSubmatch(string(output), -1) {
			where := x.leads(m[0], commandsPage+"#"+strings.ReplaceAll(m[1], " ", "-"))
			counts[where]++
			if where == "nowhere" {
				t.Errorf("%s: this leads nowhere:\n%s", file, m[0])
			}
		}
		return err
	})
	t.Logf("they lead to: %v", counts)
	if err != nil || counts["passage"] == 0 || counts["command"] == 0 {
		t.Errorf("got %v and %v, want errors of both kinds", err, counts)
	}
}
