package lock

// maxJobChanges is how many changes of records a table remembers. Replacing a record counts as two. A reader that is
// further behind gets all records.
const maxJobChanges = 4096

// jobLog has the keys of the last records that were stored or removed. It is not part of the replicated state.
//
// Invariant: each change of jobs.byKey adds its key. A table that replaces another one has another log.
type jobLog struct {
	keys  []string // a ring: change n is at n % maxJobChanges
	count uint64
}

// JobMark says how far a reader has followed the job records. The zero value is a reader that has seen none.
type JobMark struct {
	log   *jobLog
	count uint64
}

// JobChanges says how the job records differ from those at a JobMark. Its lists have no order, and may repeat a key.
type JobChanges struct {
	Mark    JobMark // for the next call
	All     bool    // Records has all records, so any other has been removed
	Records []*Job  // they must not be changed
	Removed []string
}

func (t *jobs) noteChange(key string) {
	if t.log == nil {
		t.log = new(jobLog)
	}
	l := t.log
	if len(l.keys) < maxJobChanges {
		l.keys = append(l.keys, key)
	} else {
		l.keys[l.count%maxJobChanges] = key
	}
	l.count++
}

// JobsSince returns the records that have changed since a mark. It takes no time if none has.
func (m *Machine) JobsSince(mark JobMark) JobChanges {
	l := m.jobs.log
	if l == nil {
		return JobChanges{All: true}
	}
	changes := JobChanges{Mark: JobMark{l, l.count}}
	isRemembered := mark.log == l && l.count-mark.count <= maxJobChanges
	if !isRemembered {
		changes.All, changes.Records = true, m.Jobs()
		return changes
	}
	for n := mark.count; n < l.count; n++ {
		key := l.keys[n%maxJobChanges]
		j := m.Job(key)
		if j == nil {
			changes.Removed = append(changes.Removed, key)
		} else {
			changes.Records = append(changes.Records, j)
		}
	}
	return changes
}
