package history

import (
	"cmp"
	"math"
	"slices"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

const (
	// dayMinutes is how many minutes are kept for all keys together: slightly more than a day.
	dayMinutes = 24*60 + 5
	// keyMinutes is how many minutes are kept for one key. Only those with events count.
	keyMinutes = 32
	// clientMinutes is the same for one program on one machine: slightly more than an hour.
	clientMinutes = 65
)

// Minute has the counts of one minute.
//
// Each server process counts in rows of its own, so two leaders in one minute add up. A row without a Writer comes from
// an earlier release, or is such a sum.
type Minute struct {
	Minute    uint32 `json:"minute"` // number of the minute since 1970
	Writer    uint32 `json:"writer,omitempty"`
	Granted   uint32 `json:"granted,omitempty"`
	Released  uint32 `json:"released,omitempty"`
	Succeeded uint32 `json:"succeeded,omitempty"` // of Released, as reported by their holders
	Failed    uint32 `json:"failed,omitempty"`
	Expired   uint32 `json:"expired,omitempty"`
	Timeout   uint32 `json:"timeout,omitempty"`
	Busy      uint32 `json:"busy,omitempty"`
	Rejected  uint32 `json:"rejected,omitempty"`
	MaxWait   uint32 `json:"max_wait,omitempty"` // ms; at most 49 days
	Omitted   uint32 `json:"omitted,omitempty"`  // unusual events that were not stored, unless a Tally counts them

	Kept            uint32 `json:"kept,omitempty"`             // unusual events that were stored
	OmittedFailures uint32 `json:"omitted_failures,omitempty"` // of Omitted: those of the rooms for failures

	// The results of watched runs. A run that was given up counts only when its result arrives.
	WatchedSucceeded uint32 `json:"watched_succeeded,omitempty"`
	WatchedFailed    uint32 `json:"watched_failed,omitempty"`
}

// minuteOf returns the number of the minute of a Unix time.
func minuteOf(at units.Micros) uint32 { return uint32(at / units.MinuteMicros) }

// count counts an event. Grants are counted when they end (Store.add).
func (m *Minute) count(e *events.Event, t taken) {
	switch t.fate {
	case stored:
		m.Kept++
	case omitted:
		m.Omitted++
		if t.room == failureRoom || t.room == watchedRoom {
			m.OmittedFailures++
		}
	}

	switch e.Kind {
	case events.Released, events.Forced:
		m.Released++
		m.countOutcome(e.Details)
	case events.NotCurrent: // it has an outcome only if that has replaced the loss of a run
		m.countOutcome(e.Details)
	case events.Watched:
		m.countWatched(e.Details)
	case events.Expired:
		m.Expired++
	case events.Timeout:
		if !e.Standby {
			m.Timeout++
		}
	case events.Busy:
		m.Busy++
	case events.Rejected:
		m.Rejected++
	}
	if !e.Standby {
		m.MaxWait = max(m.MaxWait, uint32(min(e.Waited.Milliseconds(), math.MaxUint32)))
	}
}

func (m *Minute) countOutcome(d *events.Details) {
	switch {
	case d == nil || d.Outcome == "":
	case isFailure(d):
		m.Failed++
	default:
		m.Succeeded++
	}
}

func (m *Minute) countWatched(d *events.Details) {
	switch {
	case isGivenUp(d):
	case isFailure(d):
		m.WatchedFailed++
	default:
		m.WatchedSucceeded++
	}
}

// isFailure reports whether a holder reported something else than a success. d may be nil.
func isFailure(d *events.Details) bool {
	return d != nil && d.Outcome != "" && d.Outcome != lock.Succeeded.String() && d.Outcome != lock.CutShort.String()
}

func (m *Minute) counts() [11]*uint32 {
	return [...]*uint32{
		&m.Granted, &m.Released, &m.Succeeded, &m.Failed, &m.Expired, &m.Timeout, &m.Busy, &m.Rejected, &m.Omitted,
		&m.WatchedSucceeded, &m.WatchedFailed,
	}
}

// merge combines two copies of a row. Counts only rise, so the greater one is right.
func (m *Minute) merge(o *Minute) {
	others := o.counts()
	for i, n := range m.counts() {
		*n = max(*n, *others[i])
	}
	m.Kept, m.OmittedFailures = max(m.Kept, o.Kept), max(m.OmittedFailures, o.OmittedFailures)
	m.MaxWait = max(m.MaxWait, o.MaxWait)
}

// add adds the counts of another row.
func (m *Minute) add(o *Minute) {
	others := o.counts()
	for i, n := range m.counts() {
		*n += *others[i]
	}
	m.Kept += o.Kept
	m.OmittedFailures += o.OmittedFailures
	m.MaxWait = max(m.MaxWait, o.MaxWait)
}

// row identifies a Minute.
type row struct{ minute, writer uint32 }

func (m *Minute) row() row { return row{m.Minute, m.Writer} }

func (r row) compare(o row) int {
	return cmp.Or(cmp.Compare(r.minute, o.minute), cmp.Compare(r.writer, o.writer))
}

// minutes is sorted by minute and writer. Minutes can be missing.
type minutes []Minute

// find returns a row. Its counts are zero if it is missing.
func (m minutes) find(r row) (_ Minute, found bool) {
	at, found := slices.BinarySearchFunc(m, r, func(m Minute, r row) int { return m.row().compare(r) })
	if !found {
		return Minute{Minute: r.minute, Writer: r.writer}, false
	}
	return m[at], true
}

// at returns a row and adds it if it is missing. At the limit, it replaces the oldest row. A
// row that is older than all kept ones is not stored.
func (m *minutes) at(r row, most int) *Minute {
	list := *m
	i := len(list)
	if i > 0 && list[i-1].row() == r { // most events
		return &list[i-1]
	}
	for i > 0 && list[i-1].row().compare(r) > 0 {
		i--
	}
	if i > 0 && list[i-1].row() == r {
		return &list[i-1]
	}
	empty := Minute{Minute: r.minute, Writer: r.writer}
	if len(list) < most {
		*m = slices.Insert(list.withRoom(most), i, empty)
		return &(*m)[i]
	}
	if i == 0 {
		return &Minute{}
	}
	copy(list, list[1:i])
	list[i-1] = empty
	return &list[i-1]
}

// withRoom returns the rows with room for one more. The capacity counts as memory, and its steps must stay as they are,
// so that every full history that was stored still fits.
func (m minutes) withRoom(most int) minutes {
	if len(m) < cap(m) {
		return m
	}
	room := max(1, 2*len(m))
	if room == 16 {
		room = 17
	}
	return append(make(minutes, 0, min(room, most)), m...)
}

// since returns the rows from a Unix time on.
func (m minutes) since(at units.Micros) []Minute {
	first := minuteOf(max(0, at))
	i := slices.IndexFunc(m, func(m Minute) bool { return m.Minute >= first })
	if i < 0 {
		return nil
	}
	return slices.Clone(m[i:])
}

// sums returns one row for each minute. An earlier release passes on the rows that it has copied without their
// writers, so such a row repeats the others instead of adding to them.
func (m minutes) sums() (list []Minute) {
	for len(m) > 0 {
		sum, earlier := Minute{Minute: m[0].Minute}, Minute{}
		for ; len(m) > 0 && m[0].Minute == sum.Minute; m = m[1:] {
			if m[0].Writer == 0 {
				earlier = m[0]
			} else {
				sum.add(&m[0])
			}
		}
		sum.merge(&earlier)
		list = append(list, sum)
	}
	return list
}

// completeSince returns the Unix time from which on a list with this limit has dropped no row.
func (m minutes) completeSince(most int) units.Micros {
	if len(m) < most {
		return 0
	}
	return startOf(m[0].Minute + 1)
}

// startOf returns the Unix time at which a minute begins.
func startOf(minute uint32) units.Micros { return units.Micros(minute) * units.MinuteMicros }
