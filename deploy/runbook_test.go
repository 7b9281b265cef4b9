package deploy

import (
	"regexp"
	"strings"
	"testing"
)

// A bundle has the runbook, but not the manual.
func TestTheRunbookOfABundleNamesThePagesOfTheConsole(t *testing.T) {
	s := specWithProvider(t, TargetSystemd, oidcSettings)
	runbook := string(render(t, s, Options{}).File("monitoring/RUNBOOK.md"))

	const want = "replace the node (`/manual/operate-a-cluster#replace-a-node` in the console)"
	if !strings.Contains(runbook, want) {
		t.Errorf("the runbook lacks %q", want)
	}
	dead := regexp.MustCompile(`\]\([^#][^)]*\)`).FindAllString(runbook, -1)
	if dead != nil {
		t.Errorf("the runbook links to files that a bundle lacks: %q", dead)
	}
}
