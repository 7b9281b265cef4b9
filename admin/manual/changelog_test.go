package manual

import (
	"os"
	"slices"
	"strings"
	"testing"
)

func TestTheCopyOfTheChangelogIsCurrent(t *testing.T) {
	original, err := os.ReadFile("../../" + changelogFile)
	if err != nil {
		t.Fatal(err)
	}
	if string(original) != changelogText {
		t.Error("CHANGELOG.md has changed: run go generate ./admin/manual")
	}
}

func TestTheChangelogIsAPageOfTheManual(t *testing.T) {
	b := browse(t, own())
	for from, to := range map[string]string{"upgrade": "CHANGELOG", "CHANGELOG": "upgrade"} {
		if !strings.Contains(b.text(from), `<a href="./`+to+`">`) {
			t.Errorf("%s has no link to %s", from, to)
		}
	}

	// A warning of "generate render" sends people to the steps for this file.
	found, _ := b.find("setup.yaml")
	if i := slices.Index(found, "CHANGELOG#a-kubernetes-bundle-of-010"); i < 0 || i > 2 {
		t.Errorf("got %v, want the changelog's section among the first three", found)
	}
}
