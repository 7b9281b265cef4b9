package history

import (
	"cmp"
	"container/list"
	"slices"

	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

// How many holders and skipped runs of a key are kept.
const (
	holdersMax = 16
	skipsMax   = 16
)

// Holding is one grant of a key.
type Holding struct {
	Holder
	Details  *events.Details `json:"details,omitempty"`
	Owner    uint64          `json:"owner"`
	Granted  units.Micros    `json:"granted"`
	Waited   units.Millis    `json:"waited"`        // ms; 0 if it was shorter than 100 ms
	End      events.Kind     `json:"end,omitempty"` // how it ended; empty if it has not
	Ended    units.Micros    `json:"ended,omitempty"`
	Renewals uint64          `json:"renewals,omitempty"`
	Cooldown uint32          `json:"cooldown,omitempty"` // ms, as planned at its end
	stamp    uint32          // secondOf its last change here; a finer time would make every holder larger
}

func (h *Holding) shared() bool { return h.Details != nil && h.Details.Slots > 1 }

func (h *Holding) lastSeen() units.Micros { return max(h.Granted, h.Ended) }

// secondOf returns the number of the second of a Unix time.
func secondOf(at units.Micros) uint32 { return uint32(at / units.SecondMicros) }

// key is the history of a key.
type key struct {
	name    string
	since   units.Micros // Unix time from which on the counts are complete
	holders []Holding    // the last ones: a ring, ordered by token
	newest  int          // index of the newest holder
	shared  bool         // it had a grant that was not exclusive
	waits   []Wait       // of some holders
	skips   []*Event     // oldest first; they are too frequent for the log of unusual events
	minutes minutes
	texts   int          // memory of the skips, and of the strings and details in holders
	stamp   units.Micros // when it was last changed here
	entry   *list.Element

	share     *share // nil for the key of a lock
	inShare   *list.Element
	backdated units.Micros // like Store.backdated
}

// Estimated memory in bytes: of a key with its map entry but without its name, and of each holder
// and minute.
const (
	keySize     = 320
	holdingSize = 112
	minuteSize  = 52 // 12 too few, so that every full history that was stored still fits
	waitSize    = 24
)

func (k *key) size() int {
	n := keySize + len(k.name) + cap(k.holders)*holdingSize + cap(k.minutes)*minuteSize + cap(k.waits)*waitSize + k.texts
	for _, w := range k.waits {
		n += sizeOfCause(w.Cause)
	}
	return n
}

func (h *Holding) texts() int {
	return len(h.Client) + len(h.Address) + 2*textSize + sizeOf(h.Details)
}

// record stores a grant or its end, and reports whether it was an end. Quick grants are only
// recorded when they end.
func (k *key) record(e *events.Event, at, stamp units.Micros) (ended bool) {
	h := Holding{Holder: Holder{e.Token, e.Holder.Name, e.Holder.Addr}, Details: e.Details, Owner: e.Owner, Granted: at, Waited: units.MillisOf(e.Waited), stamp: secondOf(stamp)}
	switch e.Kind {
	case events.Released, events.Expired, events.Forced:
		h.Granted, h.Ended, h.End, h.Renewals = at-units.MicrosOf(e.Held), at, e.Kind, e.Renewals
		h.Cooldown = uint32(e.Cooldown.Milliseconds())
	case events.Granted:
	default:
		return false
	}
	k.put(h)
	if e.Kind == events.Granted && e.Cause != nil {
		k.explain(Wait{e.Token, e.Cause, e.Standby})
	}
	return h.End != ""
}

// Wait says why one of the last holders of a key waited. It is not a part of Holding, because most holders don't wait.
type Wait struct {
	Token   uint64        `json:"token"`
	Cause   *events.Cause `json:"cause"`
	Standby bool          `json:"standby,omitempty"`
}

// explain stores the wait of a holder, and forgets those of former holders. It returns false if there was nothing new.
func (k *key) explain(w Wait) (changed bool) {
	h := k.find(w.Token)
	if h == nil || h.Waited == 0 || w.Cause == nil || k.waitOf(w.Token).Cause != nil {
		return false
	}
	k.waits = slices.DeleteFunc(k.waits, func(old Wait) bool { return k.find(old.Token) == nil })
	k.waits = append(k.waits, w)
	return true
}

// waitOf returns the zero Wait if the grant has none.
func (k *key) waitOf(token uint64) Wait {
	for _, w := range k.waits {
		if w.Token == token {
			return w
		}
	}
	return Wait{}
}

// put stores a grant, or the end of a known one. It returns false if there was nothing new.
func (k *key) put(h Holding) (changed bool) {
	k.shared = k.shared || h.shared()
	if known := k.find(h.Token); known != nil {
		return k.complete(known, &h)
	}
	if k.shared || len(k.holders) < holdersMax || h.Token < k.holders[k.newest].Token {
		return k.insert(&h)
	}
	k.newest = (k.newest + 1) % holdersMax
	k.texts += h.texts() - k.holders[k.newest].texts()
	k.holders[k.newest] = h
	return true
}

// complete adds what h knows about the same grant. Copies from older releases have no details.
func (k *key) complete(known, h *Holding) (changed bool) {
	ends := known.End == "" && h.End != ""
	if ends {
		known.End, known.Ended, known.Renewals, known.Cooldown, known.stamp = h.End, h.Ended, h.Renewals, h.Cooldown, h.stamp
	}
	if h.Details == nil {
		return ends
	}
	had := known.Details.For("")
	all := events.Details{
		Outcome: cmp.Or(had.Outcome, h.Details.Outcome), ExitCode: cmp.Or(had.ExitCode, h.Details.ExitCode), Signal: cmp.Or(had.Signal, h.Details.Signal),
		Slots: cmp.Or(had.Slots, h.Details.Slots), Note: cmp.Or(had.Note, h.Details.Note), ReleasedBy: cmp.Or(had.ReleasedBy, h.Details.ReleasedBy),
		Trace: cmp.Or(had.Trace, h.Details.Trace), Source: cmp.Or(had.Source, h.Details.Source), Errored: had.Errored || h.Details.Errored,
		GaveUp: had.GaveUp || h.Details.GaveUp, StillRunning: had.StillRunning || h.Details.StillRunning,
		Loss: cmp.Or(had.Loss, h.Details.Loss), LossTime: cmp.Or(had.LossTime, h.Details.LossTime),
	}
	if all == had {
		return ends
	}
	k.texts += sizeOf(&all) - sizeOf(known.Details)
	known.Details, known.stamp = new(all), h.stamp
	return true
}

// insert stores a grant at any place of the ring. Shared grants end in any order, so the one that ended
// first makes room. Otherwise, quick readers would displace the slow one that everybody waited for.
func (k *key) insert(h *Holding) (changed bool) {
	if k.newest < len(k.holders)-1 {
		slices.SortFunc(k.holders, byToken)
		k.newest = len(k.holders) - 1
	}
	if len(k.holders) == holdersMax {
		older := func(a, b *Holding) bool {
			if k.shared && a.lastSeen() != b.lastSeen() {
				return a.lastSeen() < b.lastSeen()
			}
			return a.Token < b.Token
		}
		oldest := 0
		for i := range k.holders {
			if older(&k.holders[i], &k.holders[oldest]) {
				oldest = i
			}
		}
		if older(h, &k.holders[oldest]) {
			return false
		}
		k.texts -= k.holders[oldest].texts()
		k.holders = slices.Delete(k.holders, oldest, oldest+1)
	}
	at, _ := slices.BinarySearchFunc(k.holders, *h, byToken)
	k.holders = slices.Insert(k.holders, at, *h)
	k.newest, k.texts = len(k.holders)-1, k.texts+h.texts()
	return true
}

func byToken(a, b Holding) int { return cmp.Compare(a.Token, b.Token) }

// skipLast stores a skipped run as the last one.
func (k *key) skipLast(e *Event, stamp units.Micros) {
	if n := len(k.skips); n > 0 {
		e.At = max(e.At, k.skips[n-1].At+1) // one success skips all waiters at once
	}
	k.skip(e, stamp)
}

// skip stores a skipped run. It returns false if that is known or too old.
func (k *key) skip(e *Event, stamp units.Micros) (changed bool) {
	at, known := slices.BinarySearchFunc(k.skips, e.At, func(e *Event, at units.Micros) int { return cmp.Compare(e.At, at) })
	if known && e.improves(k.skips[at]) {
		k.texts -= k.skips[at].size()
		k.skips = slices.Delete(k.skips, at, at+1)
	} else if known || at == 0 && len(k.skips) == skipsMax {
		return false
	}
	e.stamp = stamp
	k.skips, k.texts = slices.Insert(k.skips, at, e), k.texts+e.size()
	if len(k.skips) > skipsMax {
		k.texts -= k.skips[0].size()
		k.skips = slices.Delete(k.skips, 0, 1)
	}
	return true
}

// find returns the grant with this token, or nil. It starts with the newest. k may be nil.
func (k *key) find(token uint64) *Holding {
	if k == nil {
		return nil
	}
	for i := range k.holders {
		if h := &k.holders[(k.newest+len(k.holders)-i)%len(k.holders)]; h.Token <= token {
			if h.Token == token {
				return h
			}
			break
		}
	}
	return nil
}

// sorted returns the holders, the oldest first.
func (k *key) sorted() []Holding {
	if len(k.holders) == 0 {
		return nil
	}
	return slices.Concat(k.holders[k.newest+1:], k.holders[:k.newest+1])
}
