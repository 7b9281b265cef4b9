package lock

import (
	"maps"
	"math/rand/v2"
	"strconv"
	"testing"
)

func TestAReaderOfChangesHasTheRecordsOfTheTable(t *testing.T) {
	random, m := rand.New(rand.NewPCG(1, 2)), New()
	var mark JobMark
	known := map[string]*Job{}
	for round := range 200 {
		count := random.IntN(10)
		switch round % 50 {
		case 20:
			count = maxJobChanges + round/50 - 2
		case 40: // a restore
			backup := New()
			for i := range round / 50 {
				backup.putJob(&Job{Key: strconv.Itoa(i)})
			}
			m.Adopt(backup)
		}
		for range count {
			key := strconv.Itoa(random.IntN(100))
			if random.IntN(4) == 0 {
				m.removeJob(key)
			} else {
				m.putJob(&Job{Key: key})
			}
		}

		changes := m.JobsSince(mark)
		mark = changes.Mark
		if changes.All {
			clear(known)
		}
		for _, j := range changes.Records {
			known[j.Key] = j
		}
		for _, key := range changes.Removed {
			delete(known, key)
		}
		if !maps.EqualFunc(known, m.jobs.byKey, func(j *Job, row *jobRow) bool { return j == row.job }) {
			t.Fatalf("round %d: the reader's %d records differ from the table's %d", round, len(known), len(m.jobs.byKey))
		}
		again := m.JobsSince(mark)
		if len(again.Records)+len(again.Removed) > 0 {
			t.Fatalf("round %d: without a change, got %+v", round, again)
		}
	}
}
