package runs

import (
	"slices"

	"github.com/ticketing-io/ticketing/core/lock"
)

// A run's length is unusual if it differs from the median by lengthFactor, and by lengthMargin ms.
const (
	lengthFactor = 2
	lengthMargin = 1000
)

// leastUseful returns the run that a key gives up first, among those that have left the job's record. Ordinary successes go first,
// then unusual ones, and then failures, so that the link in a notification still opens after many later runs. Last go the runs that
// open incidents link to, and the two with which the current series of failures began: the last success and the run after it.
func leastUseful(all []*entry) *entry {
	lastSuccess := -1
	for i, e := range all {
		if e.wentWell() {
			lastSuccess = i
		}
	}
	earlier := len(all) - lock.MaxRuns
	usual := usualOf(all[earlier:])
	worth := func(i int) int {
		overlaps := all[i].overlaps(all[i+1]) || i > 0 && all[i].overlaps(all[i-1])
		switch {
		case all[i].isPinned():
			return 4
		case i == lastSuccess, i == lastSuccess+1:
			return 3
		case !all[i].wentWell():
			return 2
		case overlaps, all[i].differsFrom(usual):
			return 1
		}
		return 0
	}

	least := 0
	for i := range earlier {
		if worth(i) < worth(least) {
			least = i
		}
	}
	return all[least]
}

// usualRun describes most of a job's latest runs.
type usualRun struct {
	length  int64 // ms
	watched bool
}

func usualOf(latest []*entry) usualRun {
	lengths, watched := make([]int64, 0, lock.MaxRuns), 0
	for _, e := range latest {
		lengths = append(lengths, e.length())
		if e.Watched {
			watched++
		}
	}
	slices.Sort(lengths)
	return usualRun{lengths[len(lengths)/2], 2*watched > len(latest)}
}

func (e *entry) differsFrom(usual usualRun) bool {
	shorter, longer := min(e.length(), usual.length), max(e.length(), usual.length)
	hasOtherLength := longer >= max(lengthFactor*shorter, shorter+lengthMargin)
	hasOtherResult := e.Code != 0 || e.Ending == lock.CutShort
	return hasOtherLength || hasOtherResult || e.Again || e.Watched != usual.watched
}

func (e *entry) length() int64 { return max(0, e.End-e.Start) }

func (e *entry) overlaps(other *entry) bool { return e.Start < other.End && other.Start < e.End }

func (r *Run) wentWell() bool { return r.Ending.Success() || r.Ending == lock.Finished }
