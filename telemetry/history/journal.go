package history

import (
	"cmp"
	"encoding/json"
	"slices"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history/journal"
)

const (
	// journalPart is the divisor for the journal's memory, which comes on top of the store's limit.
	journalPart = 2
	// journalFileFactor is how many times as large as the journal its file may be. The file doubles before it is rewritten,
	// and goes on growing during the rewrite.
	journalFileFactor = 3
	// newKeysMax is how many keys get an entry in one minute just because of a plain hold.
	newKeysMax = 600
)

// endKinds has the kind of event for each kind of hold.
var endKinds = [...]events.Kind{journal.Released: events.Released, journal.Expired: events.Expired, journal.Forced: events.Forced}

// Journal returns the table of all holds, with the format number and the size limit for its file. Part and Open leave it
// out, because it is copied and saved separately.
func (s *Store) Journal() (table interface {
	Stamp() int64
	Changes(after int64) (rows any, next int64, more bool)
	Merge(rows json.RawMessage) error
}, format, fileLimit int) {
	return s.journal, journal.Format, journalFileFactor * (s.limit / journalPart)
}

// recordOf returns a record with the fields that all kinds have.
func recordOf(kind journal.Kind, e *events.Event, at units.Micros) (r journal.Record) {
	// A literal would be copied twice for every lock.
	r.Kind, r.Key = kind, e.Key
	r.From, r.To = at-units.MicrosOf(e.Held), at
	r.Token, r.Owner = e.Token, e.Owner
	r.Name = e.Holder.Name
	r.SetAddress(e.Holder.Addr)
	return r
}

// journalHold adds the end of a grant to the journal. k is the key's entry, which has recorded that end, or nil.
func (s *Store) journalHold(e *events.Event, at units.Micros, k *key) {
	r := recordOf(journal.Kind(slices.Index(endKinds[:], e.Kind)), e, at)
	r.Renewals, r.Cooldown, r.Lease = e.Renewals, uint64(e.Cooldown.Milliseconds()), s.leaseToRecord(e, at)
	d := e.Details
	if h := k.find(e.Token); h != nil { // only the grant's own event has its wait and its note
		r.From, r.Waited, r.Standby = min(h.Granted, at), uint64(h.Waited), k.waitOf(e.Token).Standby
		d = h.Details
	}
	if d != nil {
		r.Outcome, r.ExitCode, r.Signal = d.Outcome, uint64(d.ExitCode), uint64(d.Signal)
		r.Slots, r.Note, r.Source, r.Errored = uint64(d.Slots), d.Note, d.Source, d.Errored
		r.ReleaserName, r.ReleaserAddress = d.ReleasedBy.Client, d.ReleasedBy.Address
		s.markLoss(&r, d)
	}
	s.journal.Add(&r)
}

// markLoss adds to a record what its release has said about a lost lock.
func (s *Store) markLoss(r *journal.Record, d *events.Details) {
	if d.GaveUp {
		r.Mark(journal.GaveUp)
	}
	r.SetLoss(uint8(d.Loss), d.LossTime)
	if d.GaveUp && d.StillRunning { // the mark is evidence of an overlap after a lost lock
		r.Mark(journal.StillRunning)
	}
	if mayRevealOverlap(r) {
		s.intake.lastLate = max(s.intake.lastLate, r.To)
	}
}

func lossIn(r *journal.Record) (reason events.Loss, lasted uint32) {
	number, lasted := r.Loss()
	return events.Loss(number), lasted
}

// holdingOf undoes journalHold.
func holdingOf(r *journal.Record) Holding {
	h := Holding{
		Holder: Holder{r.Token, r.Name, r.Address()}, Owner: r.Owner, Granted: r.From, Waited: units.Millis(r.Waited),
		End: endKinds[r.Kind], Ended: r.To, Renewals: r.Renewals, Cooldown: uint32(r.Cooldown),
	}
	d := events.Details{
		Outcome: r.Outcome, ExitCode: uint32(r.ExitCode), Signal: uint32(r.Signal), Slots: uint32(r.Slots), Note: r.Note,
		Source: r.Source, Errored: r.Errored, ReleasedBy: events.Client{Client: r.ReleaserName, Address: r.ReleaserAddress},
		GaveUp: r.Has(journal.GaveUp), StillRunning: r.Has(journal.StillRunning),
	}
	d.Loss, d.LossTime = lossIn(r)
	if d != (events.Details{}) {
		h.Details = new(d)
	}
	return h
}

// isPlainHold reports whether an event is the end of a hold that was too short to cause a long wait, and has no result.
func isPlainHold(e *events.Event) bool {
	hasResult := e.Details != nil && e.Details.Outcome != ""
	return e.Kind == events.Released && !e.Unusual && !hasResult && e.Cooldown == 0 && e.Held < events.SlowWait/2
}

// admitKey reports whether the key of an event, which has no entry, may get one.
//
// An entry keeps a quiet key's last holders for longer than the journal does. But with a key for each order, entries would only
// evict each other, and cost most of the history's CPU time.
func (s *Store) admitKey(e *events.Event, at units.Micros) bool {
	if !isPlainHold(e) {
		return true
	}
	s.intake.turn(minuteOf(at))
	s.intake.now.newKeys++
	return s.intake.now.newKeys <= newKeysMax
}

// addWithoutEntry records a plain hold of a key that gets no entry.
func (s *Store) addWithoutEntry(e *events.Event, at units.Micros) {
	s.journalHold(e, at, nil)
	s.bypassed = max(s.bypassed, at)
	s.all.at(s.rowAt(at-units.MicrosOf(e.Held)), dayMinutes).Granted++
	s.all.at(s.rowAt(at), dayMinutes).Released++
	s.countForClient(e, at, taken{})
}

// bypassedUntil returns the Unix time until which a key may have had holds that only the journal knows.
func (s *Store) bypassedUntil(name string) units.Micros {
	k := s.keys[name]
	if k == nil {
		return s.bypassed
	}
	for _, m := range k.minutes {
		// A grant is counted afterward for the minute in which it began, so it doesn't show that the entry existed then.
		hasOnlyGrants := m.Granted > 0 && m == Minute{Minute: m.Minute, Writer: m.Writer, Granted: m.Granted}
		if !hasOnlyGrants {
			return min(s.bypassed, startOf(m.Minute+1))
		}
	}
	return s.bypassed
}

// countBypassed completes the counts of a query's key with the holds that bypassed its entry until a Unix time.
func (s *Store) countBypassed(t *Timeline, q *Query, until units.Micros) {
	if until < t.Counted {
		return
	}
	if gap, found := s.firstGap(journal.OfHolds); found {
		t.Counted = max(t.Counted, min(until, gap.To))
	}
	var counts minutes
	isCounted := func(r *journal.Record) bool { return isHold(r) && q.hasKey(r.Key) }
	span := wholeMinutes(max(q.Since, t.Counted), until)
	for r := range s.journal.Oldest(journal.Filter{Key: q.Key, Hint: q.hint(), Span: span, Where: isCounted}) {
		counts.at(row{minute: minuteOf(r.From)}, dayMinutes).Granted++
		if r.Kind != journal.Expired {
			counts.at(row{minute: minuteOf(r.To)}, dayMinutes).Released++
		}
	}
	isUnknown := func(m Minute) bool { return m.Minute < minuteOf(t.Counted) && m == Minute{Minute: m.Minute} }
	t.Minutes = slices.DeleteFunc(t.Minutes, isUnknown)
	for i := range t.Minutes {
		m, _ := counts.find(t.Minutes[i].row())
		t.Minutes[i].merge(&m)
	}
}

// wholeMinutes widens a range of Unix times to the minutes that it touches.
func wholeMinutes(from, to units.Micros) units.MicroSpan {
	return units.MicroSpan{From: startOf(minuteOf(from)), To: max(to, startOf(minuteOf(to)+1)-1)}
}

func isHold(r *journal.Record) bool { return r.Kind.IsHold() }

// wantedRecords returns the condition for the records of a query's keys and client. It remembers its last answer for each name and host.
func (q *Query) wantedRecords() func(*journal.Record) bool {
	type answer struct {
		port    uint16
		matches bool
	}
	answers := map[journal.Client]answer{}
	return func(r *journal.Record) bool {
		if !q.hasKey(r.Key) {
			return false
		}
		if q.Client == nil {
			return true
		}
		last, known := answers[r.Client]
		applies := known && (last.port == r.Port || q.ClientText != "")
		if !applies {
			last = answer{r.Port, q.Client(lock.Holder{Name: r.Name, Addr: r.Address()})}
			answers[r.Client] = last
		}
		return last.matches
	}
}

// holdsFor returns the holds that a page of a key's or a client's timeline needs, and enough more to show that another
// page follows. isSampled means that a sample has left some out.
func (s *Store) holdsFor(q *Query) (list []*journal.Record, isSampled bool) {
	ofClient := q.wantedRecords()
	f := journal.Filter{
		Key: q.Key, Hint: q.hint(), Span: units.MicroSpan{From: q.Since, To: q.endOfPage()},
		Where: func(r *journal.Record) bool { return isHold(r) && ofClient(r) },
	}
	f = q.withResult(f)
	if q.Sample {
		return s.sampleJournal(f, q.Limit)
	}
	onPage, oldest := 0, f.Span.To
	for r := range s.journal.Newest(f) {
		list = append(list, new(*r))
		if onPage > q.Limit && r.To < oldest { // a page takes all events of its last microsecond
			break
		}
		if r.To < f.Span.To {
			onPage++
			oldest = r.To
		}
	}
	return list, false
}

// namedHold returns the hold that an ID names, if its key is wanted, and otherwise an empty list.
func (s *Store) namedHold(id string, isWanted func(key string) bool) []*journal.Record {
	token := tokenOfID(id)
	if token == 0 {
		return nil
	}
	for r := range s.journal.Newest(journal.Filter{Token: token, Where: isHold}) {
		if isWanted(r.Key) {
			return []*journal.Record{new(*r)}
		}
	}
	return nil
}

// addRecord adds the grant and the end of a hold, unless they are known from elsewhere.
func (r *reading) addRecord(hold *journal.Record) {
	h := holdingOf(hold)
	grant := h.event(hold.Key)
	grant.Standby = hold.Standby
	r.add(&grant)
	r.add(new(h.end(hold.Key)))

	// The other copy lacks these if it has passed through an earlier version.
	i, isListed := r.grants[grantEvent{h.End, h.Token}]
	if isListed && hold.Kind == journal.Expired {
		r.all[i].Lease = cmp.Or(r.all[i].Lease, units.Millis(hold.Lease))
	}
	hasRemarks := hold.Source != "" || hold.Errored || hold.Has(journal.GaveUp)
	if isListed && hasRemarks {
		d := r.all[i].Details.For("")
		d.Source, d.Errored = hold.Source, hold.Errored
		d.GaveUp, d.StillRunning = h.Details.GaveUp, h.Details.StillRunning
		d.Loss, d.LossTime = lossIn(hold)
		r.all[i].Details = &d
	}
}
