package holds

import (
	"cmp"
	"slices"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/internal/base/units"
)

const (
	// maxFollowed is how many keys a summary follows in all its rows together. They are the ones with the newest holds.
	maxFollowed = 5000
	// maxKeys is how many keys a row describes separately.
	maxKeys = 32

	// A burst is at least leastBurst consecutive holds of one key by one client, at most burstPause ms apart.
	leastBurst = 10
	burstPause = units.SecondMillis
)

// Series is a number of consecutive holds of one key.
type Series struct {
	apitypes.Span
	Key    string `json:"key"`
	Count  int    `json:"count"`
	Client string `json:"client"` // of the last hold
}

// prepend adds an earlier hold.
func (s *Series) prepend(u *use) {
	if s.Count == 0 {
		s.Span, s.Key, s.Client = u.Span, u.key, u.client
	}
	s.From = min(s.From, u.From)
	s.Count++
}

// Key describes one key's part of a row.
type Key struct {
	Activity

	series Series // the last added holds, which may become a burst
}

func (s *Summary) addToKey(r *Row, u *use) {
	k := r.byKey[u.key]
	if k == nil && s.followed == maxFollowed {
		r.HasMoreKeys = true
		return
	}
	if k == nil {
		k = new(Key)
		r.byKey[u.key] = k
		r.Keys = append(r.Keys, k)
		s.followed++
	}
	k.add(u)

	pause := k.series.From - u.To
	continues := u.client == k.series.Client && pause >= 0 && pause <= burstPause
	if !continues {
		r.endSeries(k, s.span)
	}
	k.series.prepend(u)
}

// endSeries counts a key's series if it is a burst, and begins the next one.
func (r *Row) endSeries(k *Key, within apitypes.Span) {
	series := k.series
	k.series = Series{}
	if series.Count < leastBurst {
		return
	}
	r.Bursts.add(&use{Span: series.Span, client: series.Client, key: series.Key, within: within})
	if series.Count > r.LargestBurst.Count {
		r.LargestBurst = series
	}
	k.InARow = max(k.InARow, series.Count)
	if c := r.clientNamed(series.Client); c != nil {
		c.InARow = max(c.InARow, series.Count)
	}
}

// finishKeys counts the oldest series, and keeps the keys that were held longest in total.
func (r *Row) finishKeys(within apitypes.Span) {
	for _, k := range r.Keys {
		r.endSeries(k, within)
	}
	r.KeyCount = len(r.byKey)
	slices.SortStableFunc(r.Keys, func(a, b *Key) int { return cmp.Compare(b.Held, a.Held) })
	r.Keys = r.Keys[:min(len(r.Keys), maxKeys)]
}

// addToSoleKey looks for the most holds of one key with no other key in between. It must precede r.add.
func (r *Row) addToSoleKey(u *use) {
	if u.key != r.sole.Key {
		r.sole.From = max(r.sole.From, u.To)
		r.endSoleKey()
		r.sole, r.soleUntil = Series{Key: u.key}, u.To
		if r.Holds.Count > 0 {
			r.soleUntil = r.Holds.From
		}
	}
	if u.To <= r.soleUntil {
		r.sole.prepend(u)
	}
}

func (r *Row) endSoleKey() {
	if r.sole.Count > r.SoleKey.Count {
		r.SoleKey = r.sole
	}
}
