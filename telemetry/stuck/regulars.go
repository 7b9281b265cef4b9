package stuck

import (
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/grouping"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/history"
)

const (
	// regularHolds is how often a client must have got and released a key to count as its regular user.
	regularHolds = 3
	// leaderHold is the length from which a hold may have been the term of an elected leader.
	leaderHold = 5 * time.Minute
	// pastTime and pastHolds limit how far back a key's holds are examined.
	pastTime  = 24 * time.Hour
	pastHolds = 1000
	// patternHolds is among how many of the server's last holds those of a pattern are sought.
	patternHolds = 20_000
	// briefPerLong is how many brief holds a pattern needs for each long one, so that it isn't one of elections.
	briefPerLong = 3
	// maxSearches is for how many holds one look reads the past, and searchPause how soon it does that again.
	maxSearches = 8
	searchPause = time.Minute
)

// regulars has what is known about the clients behind one hold.
type regulars struct {
	isRegular map[string]bool
	searched  time.Time
}

// regularsAmong returns the clients that regularly get a key, or the keys of its pattern. Beyond maxSearches, a later
// look decides.
func (l *leadership) regularsAmong(copies []victim, h hold, heldSince, now time.Time) []victim {
	known := l.regulars[h]
	needsSearch := func(v victim) bool {
		isRegular, isKnown := known.isRegular[v.client]
		return !isKnown || !isRegular && now.Sub(known.searched) >= searchPause
	}
	if l.searches < maxSearches && slices.ContainsFunc(copies, needsSearch) {
		l.searches++
		past := l.history.HoldsBefore(h.key, h.token, heldSince.Add(-pastTime), pastHolds)
		found := map[string]bool{}
		for _, v := range copies {
			found[v.client] = found[v.client] || known.isRegular[v.client] || v.isRegular(past, heldSince) ||
				l.regularsOfPattern(h.key, now)[v.client]
		}
		known = regulars{found, now}
		l.regulars[h] = known
	}
	return slices.DeleteFunc(slices.Clone(copies), func(v victim) bool { return !known.isRegular[v.client] })
}

// regularsOfPattern returns the clients that keep getting the keys of a key's pattern for brief holds, as with a lock
// for each order. Elections with numbered keys have none, because most of their holds are long.
func (l *leadership) regularsOfPattern(key string, now time.Time) map[string]bool {
	pattern := grouping.Pattern(key, "")
	if pattern == key {
		return nil
	}
	if found, isKnown := l.patterns[pattern]; isKnown {
		return found
	}
	isSibling := func(other string) bool { return grouping.Pattern(other, "") == pattern }
	past, _ := l.history.Holds(isSibling, units.UnixMillis(now.Add(-pastTime)), units.UnixMillis(now), patternHolds)
	long, counts := 0, map[string]int{}
	for _, h := range past {
		if h.Length().Duration() > minHold {
			long++
		} else if !h.Errored && !h.WasCutOff {
			counts[grouping.Client(lock.Holder{Name: h.Client})]++
		}
	}
	areBrief := len(past)-long >= briefPerLong*long
	found := map[string]bool{}
	for client, count := range counts {
		found[client] = areBrief && count >= regularHolds
	}
	l.patterns[pattern] = found
	return found
}

// isRegular reports whether a client used to get a key when it asked. past has the key's holds before the current one,
// the latest first.
//
// Candidates in an election also get the key now and then, for example in each rollout. But their key is nearly always
// taken by a long hold that outlasts their wait, so their requests were timing out all along.
func (v *victim) isRegular(past []*history.Hold, heldSince time.Time) bool {
	var own int
	var blocked time.Duration
	for _, h := range past {
		length := h.Length().Duration()
		if length > max(v.waited, minHold) {
			blocked += length
		}
		isOwn := grouping.Client(lock.Holder{Name: h.Client}) == v.client
		if !isOwn || h.Errored || length >= leaderHold || h.WasCutOff {
			continue
		}
		own++
		examined := heldSince.Sub(h.From.Time())
		if own >= regularHolds && 2*blocked <= examined {
			return true
		}
	}
	return false
}
