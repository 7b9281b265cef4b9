package api

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/finding"
)

// effectsOf describes what each notice and item of a situation does by itself. A problem fails "ticketing status", and
// a deadlock, a warning or an incident fails it only with --strict.
func (w *world) effectsOf() (lines []string) {
	var o apitypes.Overview
	w.get("/overview", &o)
	h, notified := o.Health, w.api.Findings().Health()
	for list, notices := range map[string][]apitypes.Notice{
		"problem": h.Problems, "warning": h.Warnings, "advisory": h.Advisories,
	} {
		for _, n := range notices {
			alone := apitypes.Health{State: apitypes.StateDegraded}
			isSame := func(other apitypes.Notice) bool { return other.Message == n.Message }
			if list == "problem" {
				alone.Problems = []apitypes.Notice{n}
			}
			if len(h.Deadlocks) > 0 && isSame(h.Deadlocks[0].Notice) {
				alone.Deadlocks, n.Name = h.Deadlocks[:1], "deadlock/TOKEN"
			}
			notifies := slices.ContainsFunc(slices.Concat(notified.Problems, notified.Warnings), isSame)
			lines = append(lines, fmt.Sprintf("%s (%s): %s, notifies %t, allows a restart %t, only deadlocks %t",
				n.Name, n.Kind, list, notifies, finding.AllowsRestart(alone), alone.OnlyDeadlocks()))
		}
	}
	for _, c := range o.Attention.Items {
		isOutage := c.Kind == "outage" && h.State == apitypes.StateUnavailable
		lines = append(lines, fmt.Sprintf("item %s (%s): severe %t, incident %t, unavailable %t",
			c.Kind, c.Label, c.Severe, c.Incident != nil, isOutage))
	}
	return lines
}

// Scripts, pagers and rolling restarts depend on these values, so the file has no flag that updates it.
func TestEachKindKeepsItsNameAndItsEffects(t *testing.T) {
	got := map[string]bool{}
	for _, arrange := range situations {
		synctest.Test(t, func(t *testing.T) {
			s := newSituation(t)
			arrange(s)
			synctest.Wait()
			for _, line := range s.effectsOf() {
				got[line] = true
			}
		})
	}
	for line := range strings.Lines(string(must(os.ReadFile("testdata/kinds.txt")))) {
		if !got[strings.TrimSpace(line)] {
			t.Errorf("no situation has %q", line)
		}
	}
}
