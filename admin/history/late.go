package history

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"sync"

	"github.com/ticketing-io/ticketing/admin/events"
	"github.com/ticketing-io/ticketing/admin/internal/journal"
	"github.com/ticketing-io/ticketing/core/lock"
)

const (
	// staleMax is how many stale requests are remembered at least, to keep their repeats out of the journal.
	staleMax = 4096
	// successorsMax is how many holds after a lost lock are searched for a conflict.
	successorsMax = 500
	// handOver is how far a hold may seem to overlap the one whose slot it got, in µs. See orderGrants.
	handOver = 5e3
	// reconnectTime is how long after an outage a client may need to deliver a request that it sent before, in µs.
	reconnectTime = 15e6
)

// The texts of the events of the kind events.NotCurrent.
const (
	release = "release"
	renewal = "renewal"
)

// Late describes a request that arrived after its grant had expired, or had been released by force. It shows that the holder was
// still alive, but not how long it had gone on working.
type Late struct {
	Request      string   `json:"request"` // "release", or "renewal" if no release has followed
	By           int64    `json:"by_ms"`
	At           int64    `json:"at_ms"`                   // Unix time
	Overlap      *Overlap `json:"overlap,omitempty"`       // nil if none is known
	MaybeDelayed bool     `json:"maybe_delayed,omitempty"` // by an outage, so it may have been sent in time
	Text         string   `json:"text"`                    // whole sentences, without the key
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

// journalStale adds a client's first stale release and renewal to the journal, because the log drops them in a burst.
func (s *Store) journalStale(e *events.Event, at int64) {
	id := staleRequest{e.Key, e.Token, e.Text}
	_, isRepeat := s.intake.stale.get(id)
	isOfAdmin := e.Holder == lock.Holder{}
	if isRepeat || isOfAdmin {
		return
	}
	s.intake.stale.set(id, true, staleMax)
	r := recordOf(journal.StaleRenewal, e, at)
	if e.Text == release {
		r.Kind = journal.StaleRelease
	}
	s.journal.Add(&r)
}

// loss is what is known about a grant that ended without a release. Its times are Unix times in µs, or 0 if they are unknown.
type loss struct {
	key    string
	token  uint64
	slots  uint32
	forced bool

	ended    int64
	arrivals map[string]int64 // of the first stale release and renewal; a later one is a resend, and proves nothing more
}

func isLoss(k events.Kind) bool { return k == events.Expired || k == events.Forced }

// tellsOfLoss reports whether an event is a lost lock, or a client's request that may have come too late for one. An admin's
// request says nothing about the holder.
func (e *Event) tellsOfLoss() bool {
	isStaleRequest := e.Kind == events.NotCurrent && e.Client+e.Address != ""
	return e.Token != 0 && (isLoss(e.Kind) || isStaleRequest)
}

func (l *loss) addArrival(request string, at int64) {
	l.arrivals[request] = min(at, cmp.Or(l.arrivals[request], at))
}

func (l *loss) addEvent(e *Event) {
	switch {
	case isLoss(e.Kind):
		l.ended, l.forced, l.slots = e.At, e.Kind == events.Forced, e.Details.For(e.Kind).Slots
	case e.Kind == events.NotCurrent:
		l.addArrival(e.Text, e.At)
		if l.ended == 0 && e.Lease != 0 { // the lock table remembers an expiry whose event was lost with a leader
			l.ended, l.slots = e.At-1000*(e.Unrenewed-e.Lease), lock.Unlimited
		}
	}
}

func (l *loss) addRecord(r *journal.Record) {
	switch r.Kind {
	case journal.Expired, journal.Forced:
		l.ended, l.forced, l.slots = r.To, r.Kind == journal.Forced, uint32(r.Slots)
	case journal.StaleRelease:
		l.addArrival(release, r.To)
	case journal.StaleRenewal:
		l.addArrival(renewal, r.To)
	}
}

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
		if l.ended == 0 || len(l.arrivals) == 0 {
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
	l := &loss{key: e.Key, token: e.Token, arrivals: map[string]int64{}}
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
	late := &Late{Request: request, By: (arrived - l.ended) / 1000, At: arrived / 1000}
	late.MaybeDelayed = explainDelay(s.Outages(l.ended-reconnectTime), l.ended, arrived)

	others, isComplete := s.holdsDuring(l.key, l.ended, arrived, current)
	late.Overlap = l.firstConflict(others)
	if late.Overlap == nil && isComplete {
		isComplete = len(gapsIn(s.journalGaps(journal.OfHolds), l.ended, arrived)) == 0
	}
	late.Text = late.describe(l.forced, isComplete)
	return late
}

// explainDelay reports whether outages can have held up a request from before it was due until it arrived. Both are Unix times in µs.
func explainDelay(outages []Outage, due, arrived int64) bool {
	sent := arrived
	for _, o := range slices.Backward(outages) {
		wasInTheWay := o.From < sent && sent <= o.To+reconnectTime
		if wasInTheWay {
			sent = o.From
		}
	}
	return sent < arrived && sent <= due+renewalSlack
}

// holdsDuring returns the holds of a key that reach into a range of Unix times in µs, in the order of their grants.
func (s *Store) holdsDuring(name string, from, to int64, current []Holding) (list []Holding, isComplete bool) {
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
	for r := range s.journal.Oldest(journal.Filter{Key: name, Span: journal.Span{From: from, To: to}, Where: isHold}) {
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

// describe returns the text. isComplete says whether the holders in the meantime are known.
func (l *Late) describe(forced, isComplete bool) string {
	when, end := "right", "the lease had expired"
	if l.By > 0 {
		when = spoken(l.By)
	}
	if forced {
		end = "the forced release"
	}
	text := fmt.Sprintf("Its %s arrived %s after %s. ", l.Request, when, end)
	switch {
	case l.Overlap != nil:
		who := cmp.Or(l.Overlap.Client, l.Overlap.Address, "another client")
		text += "Meanwhile, " + who + " had the lock, so their work may have overlapped."
	case isComplete:
		text += "No conflicting holder is recorded for that time."
	default:
		text += "It isn't known whether a conflicting holder had the lock meanwhile."
	}
	if l.MaybeDelayed {
		text += " An outage may have delayed the " + l.Request + ", so it may have been sent in time."
	}
	return text
}
