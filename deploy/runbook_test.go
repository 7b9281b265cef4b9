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

func TestAlertsOfABundleLinkToItsConsole(t *testing.T) {
	for target, console := range map[string]string{TargetSystemd: "https://a.example.com:5280", TargetKubernetes: "https://localhost:5280"} {
		rules := string(render(t, specOf("a", target), Options{}).File("monitoring/ticketing.rules.yml"))
		links := strings.Count(rules, "runbook_url: "+console+"/manual/RUNBOOK#")
		if links == 0 || links != strings.Count(rules, "- alert: ") {
			t.Errorf("%s: only %d alerts link to %s", target, links, console)
		}
	}
}
