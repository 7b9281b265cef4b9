package history

import (
	"fmt"
	"hash/crc32"
	"math"
	"strconv"
	"strings"

	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history/journal"
)

const (
	// triesPrefix begins the ID of an entry for failed tries. Its minute follows.
	triesPrefix = "tries-"
	// triesLag is how much later than the holds the journal's failed tries can be complete again after a break, in µs.
	triesLag = units.SecondMicros
)

// Tries counts the acquires that one entry stands for: a client's failed tries of one minute, or a series of equal rejections.
type Tries struct {
	Count uint64       `json:"count"`
	From  units.Millis `json:"from_ms"` // Unix time of the first; the entry has that of the last
	// Partial means that the log has omitted some of the rejections, so Count and the times are lower bounds.
	Partial bool `json:"partial,omitempty"`
}

// triesEntry is what the tries of one entry have in common.
type triesEntry struct {
	keyMinute
	journal.Client
}

// addTries stores a tally of failed tries. It touches neither the log nor the keys, so that a storm evicts nothing there.
func (s *Store) addTries(e *events.Event, at units.Micros) {
	if e.Key == "" {
		s.journal.Missed(journal.OfTries, at)
		return
	}
	r := recordOf(journal.Tries, e, at)
	r.Count = uint64(e.Tries)
	s.journal.Add(&r)
	s.all.at(s.rowAt(at), dayMinutes)
}

// countTries returns the number of the matching failed tries in each minute.
func (s *Store) countTries(f journal.Filter) map[uint32]uint64 {
	counts := map[uint32]uint64{}
	f.Series = journal.OfTries
	for r := range s.journal.Oldest(f) {
		counts[minuteOf(r.To)] += r.Count
	}
	return counts
}

// triesCompleteSince returns the end of the last gap in a range that only the failed tries have, or 0. Times are Unix times.
func (s *Store) triesCompleteSince(from, to units.Micros) (since units.Micros) {
	ofHolds := s.journalGaps(journal.OfHolds)
	for _, g := range gapsIn(s.journalGaps(journal.OfTries), from, to) {
		same := gapsIn(ofHolds, g.To-triesLag, g.To)
		isShared := len(same) > 0 && same[0].From <= g.From+maxCorrection
		if !isShared {
			since = g.To
		}
	}
	return since
}

// triesFor is like holdsFor, for the failed tries.
func (s *Store) triesFor(q *Query) (list []*Event) {
	f := journal.Filter{Series: journal.OfTries, Key: q.Key, Where: q.wantedRecords(), Span: wholeMinutes(q.Since, q.endOfPage())}
	f.Hint = q.hint()
	if q.target() != "" {
		minute, found := minuteOfID(q.ID)
		if !found {
			return nil
		}
		f.Span = wholeMinutes(startOf(minute), startOf(minute))
		f.Where = func(r *journal.Record) bool { return triesEvent(r).triesID() == q.ID }
	}

	limit := q.Limit
	if q.Sample {
		limit = sampledTriesMax
	}
	entries := map[triesEntry]*Event{}
	onPage, oldest := 0, f.Span.To
	for r := range s.journal.Newest(f) {
		id := triesEntry{keyMinute{r.Key, minuteOf(r.To)}, r.Client}
		isFull := onPage > limit
		if isFull && id.minute < minuteOf(oldest) {
			break
		}
		e := entries[id]
		isNeeded := r.To <= f.Span.To && (e != nil || !isFull)
		if !isNeeded {
			continue
		}
		if e == nil {
			e = triesEvent(r)
			entries[id], oldest = e, r.To
			list = append(list, e)
			if r.To < q.endOfPage() {
				onPage++
			}
		}
		e.Tries.Count += r.Count
		e.Tries.From = min(e.Tries.From, r.From.Millis())
	}
	return list
}

// triesEvent returns an entry that ends with a record, and hasn't counted it yet.
func triesEvent(r *journal.Record) *Event {
	return &Event{At: r.To, Kind: events.FailedTries, Key: r.Key, Client: r.Name, Address: r.Address(), Tries: &Tries{From: math.MaxInt64}}
}

func (e *Event) triesID() string {
	return fmt.Sprintf("%s%d-%x", triesPrefix, minuteOf(e.At), crc32.ChecksumIEEE([]byte(e.Key+" "+hostOf(e.Address)+" "+e.Client)))
}

// minuteOfID returns the minute in a result of triesID.
func minuteOfID(id string) (minute uint32, found bool) {
	rest, ofTries := strings.CutPrefix(id, triesPrefix)
	digits, _, _ := strings.Cut(rest, "-")
	n, err := strconv.ParseUint(digits, 10, 32)
	return uint32(n), ofTries && err == nil
}
