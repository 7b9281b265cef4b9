package notify

import (
	"maps"
	"time"

	"github.com/ticketing-io/ticketing/admin/finding"
)

// A restart, an upgrade and an apply degrade the health for a while, and harm nobody. So the findings that they cause are
// held back until they have lasted too long for that. Each node has its own time, because a rolling restart of all takes longer.

const (
	restartTime = finding.RestartTime
	// calmTime is how long a finding must be gone before its time starts again. So the times of a crash loop add up.
	calmTime = time.Minute
)

// findingAges has the age of each finding that planned work may have caused, by its name. Only the goroutine of Notifier.Run uses it.
type findingAges map[string]findingAge

type findingAge struct {
	views  int // that had the finding
	seenAt time.Time
}

// settle counts one view, and returns its health without the findings that are still held back.
func (ages findingAges) settle(h health, now time.Time) health {
	maps.DeleteFunc(ages, func(_ string, age findingAge) bool { return now.Sub(age.seenAt) > calmTime })
	for _, f := range h.findings {
		isUncounted := f.HeldFor() > 0 && !ages[f.Name()].seenAt.Equal(now)
		if isUncounted {
			ages[f.Name()] = findingAge{ages[f.Name()].views + 1, now}
		}
	}

	settled := h.findings.Where(func(f *finding.Finding) bool {
		return time.Duration(ages[f.Name()].views)*pollInterval >= f.HeldFor()
	})
	areAllNodesHeld := h.findings.Has(isOfNode) && !settled.Has(isOfNode)
	if areAllNodesHeld { // that no further node may fail is only their effect
		settled = settled.Where(func(f *finding.Finding) bool { return f.Kind != finding.Quorum })
	}
	return healthOf(settled)
}

func isOfNode(f *finding.Finding) bool { return f.Kind == finding.Member }
