package history

import (
	"cmp"
	"container/list"
	"slices"

	"github.com/ticketing-io/ticketing/admin/events"
)

// holdersMax is how many holders of a key are kept.
const holdersMax = 16

// Holding is one grant of a key.
type Holding struct {
	Holder
	Owner    uint64      `json:"owner"`
	Granted  int64       `json:"granted"`       // Unix time in µs
	Waited   int64       `json:"waited"`        // ms; 0 if it was shorter than 100 ms
	End      events.Kind `json:"end,omitempty"` // how it ended; empty if it has not
	Ended    int64       `json:"ended,omitempty"`
	Renewals uint64      `json:"renewals,omitempty"`
	Cooldown uint32      `json:"cooldown,omitempty"` // ms, as planned at its end

	stamp uint32 // secondOf its last change here; a finer time would make every holder larger
}

// secondOf returns the number of the second of a Unix time in µs.
func secondOf(at int64) uint32 { return uint32(at / 1e6) }

// key is the history of a key.
type key struct {
	name    string
	since   int64     // Unix time in µs from which on the counts are complete
	holders []Holding // the last ones: a ring, ordered by token
	newest  int       // index of the newest holder
	minutes minutes
	texts   int   // memory of the strings in holders
	stamp   int64 // when it was last changed here
	entry   *list.Element
}

// Estimated memory in bytes: of a key with its map entry but without its name, and of each holder
// and minute.
const (
	keySize     = 320
	holdingSize = 104
	minuteSize  = 32
)

func (k *key) size() int {
	return keySize + len(k.name) + cap(k.holders)*holdingSize + cap(k.minutes)*minuteSize + k.texts
}

func (h *Holding) texts() int { return len(h.Client) + len(h.Address) + 2*textSize }

// record stores a grant or its end, and reports whether it was an end. Quick grants are only
// recorded when they end.
func (k *key) record(e *events.Event, at, stamp int64) (ended bool) {
	h := Holding{Holder: Holder{e.Token, e.Holder.Name, e.Holder.Addr}, Owner: e.Owner, Granted: at, Waited: e.Waited.Milliseconds(), stamp: secondOf(stamp)}
	switch e.Kind {
	case events.Released, events.Expired, events.Forced:
		h.Granted, h.Ended, h.End, h.Renewals = at-e.Held.Microseconds(), at, e.Kind, e.Renewals
		h.Cooldown = uint32(e.Cooldown.Milliseconds())
	case events.Granted:
	default:
		return false
	}
	k.put(h)
	return h.End != ""
}

// put stores a grant, or the end of a known one. It returns false if there was nothing new.
func (k *key) put(h Holding) (changed bool) {
	if known := k.find(h.Token); known != nil {
		if known.End != "" || h.End == "" {
			return false
		}
		known.End, known.Ended, known.Renewals, known.Cooldown, known.stamp = h.End, h.Ended, h.Renewals, h.Cooldown, h.stamp
		return true
	}
	late := len(k.holders) > 0 && h.Token < k.holders[k.newest].Token // copied from another node
	if late {
		k.holders, k.newest = k.sorted(), len(k.holders)-1
	}
	switch oldest := (k.newest + 1) % holdersMax; {
	case len(k.holders) < holdersMax:
		k.holders = append(k.holders, h)
		k.newest = len(k.holders) - 1
	case h.Token < k.holders[oldest].Token:
		return false
	default:
		k.texts -= k.holders[oldest].texts()
		k.holders[oldest], k.newest = h, oldest
	}
	if late {
		slices.SortFunc(k.holders, byToken)
		k.newest = len(k.holders) - 1
	}
	k.texts += h.texts()
	return true
}

func byToken(a, b Holding) int { return cmp.Compare(a.Token, b.Token) }

// find returns the grant with this token, or nil. It starts with the newest.
func (k *key) find(token uint64) *Holding {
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

// behind returns the holder whose grant or cooldown took most of the time between from and to, in which an
// acquire waited. The grant of the acquire itself, with the given token, doesn't count. The holders
// must be sorted, the oldest first.
func behind(holders []Holding, from, to int64, token uint64) (found *Holder, cooldown bool) {
	var longest int64
	for i := range holders {
		h := &holders[i]
		compare := func(start, end int64, cooling bool) {
			if took := min(end, to) - max(start, from); took > longest && h.Token != token {
				longest, found, cooldown = took, &Holder{h.Token, h.Client, h.Address}, cooling
			}
		}
		next := to
		if i+1 < len(holders) {
			next = holders[i+1].Granted
		}
		if h.End == "" {
			compare(h.Granted, next, false)
		} else {
			compare(h.Granted, h.Ended, false)
			compare(h.Ended, min(next, h.Ended+1000*int64(h.Cooldown)), true)
		}
	}
	return found, cooldown
}

// behind returns the holder that an acquire waited for most of the time.
func (k *key) behind(e *events.Event, at int64) (found *Holder, cooldown bool) {
	holders := k.sorted()
	if b := e.Behind; b != nil && k.find(b.Token) == nil { // it has not ended yet, or was evicted
		h := Holder{b.Token, b.Holder.Name, b.Holder.Addr}
		if b.Cooling {
			return &h, true
		}
		holders = append(holders, Holding{Holder: h, Granted: at - b.Held.Microseconds()})
	}
	return behind(holders, at-e.Waited.Microseconds(), at, e.Token)
}
