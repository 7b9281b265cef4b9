package history

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"sync"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history/journal"
)

const (
	// staleMax is how many stale requests are remembered at least, to keep their repeats out of the journal.
	staleMax = 4096
	// successorsMax is how many holds after a lost lock are searched for a conflict.
	successorsMax = 500
	// handOver is how far a hold may seem to overlap the one whose slot it got, in µs. See orderGrants.
	handOver = 5 * units.MilliMicros
	// reconnectTime is how long after an outage a client may need to deliver a request that it sent before, in µs.
	reconnectTime = 15 * units.SecondMicros
	// runOnTime is how long work is suspected that was still running at its release, in µs.
	runOnTime = 15 * units.SecondMicros
	// copiesMax is how many copies of a stale release the journal takes.
	copiesMax = 4
)

// The texts of the events of the kind events.NotCurrent.
const (
	release = "release"
	renewal = "renewal"
)

// Late describes a request that arrived after its grant had expired, or had been released by force. It also describes the release
// of a lock that was given up while its work was still running.
type Late struct {
	Request      string       `json:"request"` // "release", or "renewal" if no release has followed
	By           units.Millis `json:"by_ms"`
	At           units.Millis `json:"at_ms"`                   // Unix time
	Overlap      *Overlap     `json:"overlap,omitempty"`       // nil if none is known
	MaybeDelayed bool         `json:"maybe_delayed,omitempty"` // by an outage, so it may have been sent in time
	Text         string       `json:"text"`                    // whole sentences, without the key

	InTime  bool `json:"in_time,omitempty"` // the holder's work had ended before its lock did
	Running bool `json:"running,omitempty"` // the work may still have been running when the release was sent
	GaveUp  bool `json:"gave_up,omitempty"` // the holder had counted the lock as lost before its work ended

	Loss     events.Loss `json:"loss,omitempty"`    // why, if the release says so
	LossTime uint32      `json:"loss_ms,omitempty"` // as in events.Details

	AliveFor units.Millis `json:"-"` // from the end of the lock to the last sign of its work, including any standstill
}

// Overlap is the first holder that could not have had the lock if the late one had still held it.
type Overlap struct {
	Client  string `json:"client"`
	Address string `json:"address"`
	Token   uint64 `json:"token,string"`
}

// staleRequest is a release or a renewal of a grant that had ended.
type staleRequest struct {
	key     string
	token   uint64
	request string
}

// staleCopies describes the copies of a stale request that the journal has.
type staleCopies struct {
	count     int
	workEnded units.Micros // as in a loss
}

// journalStale adds a client's first stale release and renewal to the journal, because the log drops them in a burst. It adds a
// resend only if that proves an earlier end of the work, as it does if the network has held up the first copy.
func (s *Store) journalStale(e *events.Event, at units.Micros) {
	id, d := staleRequest{e.Key, e.Token, e.Text}, e.Details.For(e.Kind)
	known, isRepeat := s.intake.stale.get(id)
	workEnded := earliest(known.workEnded, endOfWork(at, uint64(d.Idle)))
	provesMore := workEnded != known.workEnded && known.count < copiesMax
	isOfAdmin := e.Holder == lock.Holder{}
	if isRepeat && !provesMore || isOfAdmin {
		return
	}
	s.intake.stale.set(id, staleCopies{known.count + 1, workEnded}, staleMax)
	r := recordOf(journal.StaleRenewal, e, at)
	if e.Text == release {
		r.Kind, r.Waited = journal.StaleRelease, uint64(d.Idle)
	}
	s.markLoss(&r, &d)
	s.journal.Add(&r)
}

// endOfWork returns the latest Unix time at which a release's work can have ended, or 0 if its idle time in ms is unknown.
func endOfWork(arrived units.Micros, idle uint64) units.Micros {
	if idle == 0 {
		return 0
	}
	return arrived - units.Millis(idle).Micros()
}

// earliest returns the earlier of two times, of which 0 is an unknown one.
func earliest(a, b units.Micros) units.Micros { return min(cmp.Or(a, b), cmp.Or(b, a)) }

// loss is what is known about a grant that may have ended before its work. Its times are Unix times, or 0 if they are unknown.
type loss struct {
	key    string
	token  uint64
	slots  uint32
	end    events.Kind
	holder lock.Holder // zero if it is unknown

	ended      units.Micros
	arrivals   map[string]units.Micros // of the first stale release and renewal
	workEnded  units.Micros            // at the latest, according to the releases that say so
	stopped    units.Micros            // the arrival of the first release that was sent after the work, even if its idle time is unusable
	wasRunning bool                    // a release has said that the work may not have ended
	gaveUp     bool                    // a stale release has said that the holder had counted the lock as lost
	isRecorded bool                    // the result in a stale release has replaced the loss of a job's run

	reason     events.Loss // why it did, if a release says so
	reasonTime uint32      // as events.Details.LossTime
}

func (l *loss) addReason(reason events.Loss, lasted uint32) {
	if l.reason == 0 {
		l.reason, l.reasonTime = reason, lasted
	}
}

// GaveUp reports whether the event is the successful release of a lock that its holder had counted as lost.
func (e *Event) GaveUp() bool {
	return e.Kind == events.Released && e.Details != nil && e.Details.GaveUp
}

// mayPrecedeWork reports whether the event is the end of a grant whose work may have gone on.
func (e *Event) mayPrecedeWork() bool {
	return e.Kind == events.Expired || e.Kind == events.Forced || e.GaveUp() && e.Details.StillRunning
}

// tellsOfLoss reports whether an event is such an end, or a client's request that may have come too late for one. An admin's
// request says nothing about the holder.
func (e *Event) tellsOfLoss() bool {
	isStaleRequest := e.Kind == events.NotCurrent && e.Client+e.Address != ""
	return e.Token != 0 && (e.mayPrecedeWork() || isStaleRequest)
}

// addArrival adds a request. idle is in ms.
func (l *loss) addArrival(request string, at units.Micros, idle uint64, running bool) {
	l.arrivals[request] = earliest(l.arrivals[request], at)
	l.workEnded = earliest(l.workEnded, endOfWork(at, idle))
	l.wasRunning = l.wasRunning || running
}

func (l *loss) addEnd(kind events.Kind, at units.Micros, slots uint32) {
	l.end, l.ended, l.slots = kind, at, slots
	if kind == events.Released {
		l.addArrival(release, at, 0, true)
	}
}

func (l *loss) addEvent(e *Event) {
	d := e.Details.For(e.Kind)
	l.addReason(d.Loss, d.LossTime)
	switch {
	case e.mayPrecedeWork():
		l.addEnd(e.Kind, e.At, d.Slots)
		l.holder = lock.Holder{Name: e.Client, Addr: e.Address}
	case e.Kind == events.NotCurrent:
		l.addArrival(e.Text, e.At, uint64(d.Idle), d.StillRunning)
		l.gaveUp = l.gaveUp || d.GaveUp
		l.isRecorded = l.isRecorded || d.Outcome != ""
		if d.GaveUp && !d.StillRunning {
			l.stopped = earliest(l.stopped, e.At)
		}
		if l.ended == 0 && e.Lease != 0 { // the lock table remembers an expiry whose event was lost with a leader
			l.addEnd(events.Expired, e.At-(e.Unrenewed-e.Lease).Micros(), lock.Unlimited)
		}
	}
}

func (l *loss) addRecord(r *journal.Record) {
	l.addReason(lossIn(r))
	switch {
	case r.Kind == journal.StaleRelease:
		l.addArrival(release, r.To, r.Waited, r.Has(journal.StillRunning))
		l.gaveUp = l.gaveUp || r.Has(journal.GaveUp)
	case r.Kind == journal.StaleRenewal:
		l.addArrival(renewal, r.To, 0, false)
	case r.Kind == journal.Expired, r.Kind == journal.Forced, r.Has(journal.StillRunning):
		l.addEnd(endKinds[r.Kind], r.To, uint32(r.Slots))
		l.holder = lock.Holder{Name: r.Name, Addr: r.Address()}
	}
}

// isLate reports whether both the end of the grant and a later sign of its holder are known.
func (l *loss) isLate() bool { return l.ended != 0 && len(l.arrivals) > 0 }

// explainLosses sets Late for the lost locks and the stale requests in a list. It joins them only now, because the two can come from
// different leaders, in any order. current returns the grants of a key that have not ended, and may be nil.
func (s *Store) explainLosses(list []Event, current func(key string) []Holding) {
	log := sync.OnceValue(s.lossEvents)
	for i := range list {
		e := &list[i]
		if !e.tellsOfLoss() {
			continue
		}
		l := s.lossOf(e, log()[e.Token])
		if !l.isLate() {
			continue
		}
		var holding []Holding
		if current != nil {
			holding = current(e.Key)
		}
		e.Late = s.lateOf(l, holding)
	}
}

// lossEvents returns the lost locks and the stale requests in the log, by token.
func (s *Store) lossEvents() map[uint64][]*Event {
	byToken := map[uint64][]*Event{}
	for _, e := range s.unusualEvents() {
		if e.tellsOfLoss() {
			byToken[e.Token] = append(byToken[e.Token], e)
		}
	}
	return byToken
}

func (s *Store) lossOf(e *Event, logged []*Event) *loss {
	l := &loss{key: e.Key, token: e.Token, arrivals: map[string]units.Micros{}}
	for _, other := range logged {
		if other.Key == e.Key {
			l.addEvent(other)
		}
	}
	l.addEvent(e)
	for r := range s.journal.Oldest(journal.Filter{Key: e.Key, Token: e.Token}) {
		l.addRecord(r)
	}
	return l
}

func (s *Store) lateOf(l *loss, current []Holding) *Late {
	request := release
	if l.arrivals[release] == 0 {
		request = renewal
	}
	arrived := max(l.ended, l.arrivals[request])
	late := &Late{Request: request, By: (arrived - l.ended).Millis(), At: arrived.Millis(), GaveUp: l.gaveUp}
	if l.end != events.Forced { // otherwise the admin is the reason, whatever the holder has concluded
		late.Loss, late.LossTime = l.reason, l.reasonTime
	}
	workedUntil := arrived
	switch {
	case l.workEnded != 0:
		workedUntil, late.InTime = l.workEnded, l.workEnded <= l.ended
	case l.wasRunning && l.stopped != 0:
		workedUntil = l.stopped
	case l.wasRunning:
		workedUntil, late.Running = arrived+runOnTime, true
	default:
		late.MaybeDelayed = explainDelay(s.Outages(l.ended-reconnectTime), l.ended, arrived)
	}
	late.AliveFor = max(0, min(workedUntil, arrived)-l.ended).Millis()
	late.Text = l.describe(late)
	if late.InTime {
		return late
	}

	others, isComplete := s.holdsDuring(l.key, l.ended, workedUntil, current)
	late.Overlap = l.firstConflict(others)
	if late.Overlap == nil && isComplete {
		isComplete = len(gapsIn(s.journalGaps(journal.OfHolds), l.ended, workedUntil)) == 0
	}
	late.Text += " " + late.describeOverlap(isComplete)
	return late
}

// explainDelay reports whether outages can have held up a request from before it was due until it arrived. Both are Unix times.
func explainDelay(outages []Outage, due, arrived units.Micros) bool {
	sent := arrived
	for _, o := range slices.Backward(outages) {
		wasInTheWay := o.From < sent && sent <= o.To+reconnectTime
		if wasInTheWay {
			sent = o.From
		}
	}
	return sent < arrived && sent <= due+renewalSlack
}

// holdsDuring returns the holds of a key that reach into a range of Unix times, in the order of their grants.
func (s *Store) holdsDuring(name string, from, to units.Micros, current []Holding) (list []Holding, isComplete bool) {
	byToken := map[uint64]Holding{}
	for _, h := range s.lastHolders(name) {
		h.Ended = h.lastSeen()
		byToken[h.Token] = h
	}
	for _, h := range s.withRealStarts(current) {
		h.Ended = math.MaxInt64
		byToken[h.Token] = h
	}
	isComplete = true
	span := units.MicroSpan{From: from, To: to}
	for r := range s.journal.Oldest(journal.Filter{Key: name, Span: span, Where: isHold}) {
		if len(byToken) >= successorsMax {
			isComplete = false
			break
		}
		byToken[r.Token] = holdingOf(r)
	}
	maps.DeleteFunc(byToken, func(_ uint64, h Holding) bool { return h.Ended < from || max(h.Granted, from) >= to })
	return slices.SortedFunc(maps.Values(byToken), func(a, b Holding) int { return cmp.Compare(a.Token, b.Token) }), isComplete
}

// firstConflict replays the grants as if the lost one had lasted, and returns the first that the lock table would have refused.
func (l *loss) firstConflict(holds []Holding) *Overlap {
	var beside []*Holding
	for i := range holds {
		h := &holds[i]
		if h.Token == l.token {
			continue
		}
		beside = slices.DeleteFunc(beside, func(other *Holding) bool { return other.Ended <= h.Granted+handOver })
		limit := l.slots
		for _, other := range beside {
			limit = min(limit, other.slots())
		}
		if h.Token > l.token && !lock.Fits(len(beside)+1, limit, h.slots()) {
			return &Overlap{Client: h.Client, Address: h.Address, Token: h.Token}
		}
		beside = append(beside, h)
	}
	return nil
}

func (h *Holding) slots() uint32 { return h.Details.For(h.End).Slots }

// describe says when the late request arrived, and what it has said about the work.
func (l *loss) describe(late *Late) string {
	if l.end == events.Released {
		return "Its work may still have been running when the lock was released."
	}
	when, end := "right", "the lease had expired"
	if late.By > 0 {
		when = spoken(late.By)
	}
	if l.end == events.Forced {
		end = "the forced release"
	}
	text := fmt.Sprintf("Its %s arrived %s after %s", late.Request, when, end)
	switch {
	case l.isRecorded:
		return text + ", but its work had ended in time, so the run's result was recorded after all."
	case late.InTime && late.GaveUp:
		return text + ". The client was alive, and had given up the lock and stopped working before the lock ended. " +
			"Nothing overlapped, but the work may be unfinished."
	case late.InTime:
		return text + ", but it had stopped working before the lock ended, so nothing overlapped."
	case late.Running:
		return text + ", and its work may still have been running."
	case l.workEnded != 0:
		return text + ", and its work had ended up to " + spoken(max(1, late.AliveFor)) + " after the lock did."
	}
	return text + "."
}

// describeOverlap says who else had the lock. isComplete says whether the holders in the meantime are known.
func (l *Late) describeOverlap(isComplete bool) (text string) {
	switch {
	case l.Overlap != nil:
		who := cmp.Or(l.Overlap.Client, l.Overlap.Address, "another client")
		text = "Meanwhile, " + who + " had the lock, so their work may have overlapped."
	case l.Running:
		text = "It isn't known when the work ended, so it may have overlapped with a later holder's."
	case isComplete:
		text = "No conflicting holder is recorded for the time in which this client may have worked without the lock."
	default:
		text = "It isn't known whether a conflicting holder had the lock meanwhile."
	}
	if l.MaybeDelayed {
		text += " An outage may have delayed the " + l.Request + ", so it may have been sent in time."
	}
	return text
}
