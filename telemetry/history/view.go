package history

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

// View says how a query lists its entries. ID and In ignore the query's range.
type View struct {
	Group bool   // a pile-up replaces its waits; an Activity also combines equal rejections
	ID    string // only this entry, or the one that it has become a part of
	In    string // only the kept waits of this pile-up
}

// target returns the ID that the view asks for, or "".
func (v View) target() string { return cmp.Or(v.In, v.ID) }

// ID returns an ID that is the same on all nodes. It doesn't depend on the times that a query corrects.
func (e *Event) ID() string {
	switch {
	case e.Kind == KindPileUp && e.PileUp != nil:
		return e.PileUp.ID
	case e.Kind == events.Watched:
		return e.watchedID()
	case e.Kind == events.FailedTries:
		return e.triesID()
	case e.isOfGrant():
		return string(e.Kind) + "-" + strconv.FormatUint(e.Token, 10)
	case isSkip(e.Kind): // its time is only unique for its key
		return strconv.FormatInt(int64(e.At), 10) + "-" + e.Key
	case e.Kind == events.Outage:
		return Outage{From: e.At}.ID()
	}
	return strconv.FormatInt(int64(cmp.Or(e.logged, e.At)), 10)
}

// keyOfID returns the key whose last holders or skips can have the entry with an ID, or nil.
func (s *Store) keyOfID(id string) *key {
	before, after, _ := strings.Cut(id, "-")
	if _, err := strconv.ParseInt(before, 10, 64); err == nil {
		return s.keys[after]
	}
	token := tokenOfID(id)
	if token == 0 {
		return nil
	}
	for _, k := range s.keys {
		if k.find(token) != nil {
			return k
		}
	}
	return nil
}

// tokenOfID returns the token in the ID of a grant or its end, or 0.
func tokenOfID(id string) uint64 {
	_, digits, _ := strings.Cut(id, "-")
	token, err := strconv.ParseUint(digits, 10, 64)
	if err != nil {
		return 0
	}
	return token
}

// reading makes the entries of one query from stored events.
type reading struct {
	View
	waitsSince units.Micros // Unix time up to which waits were dropped
	all        []Event
	grants     map[grantEvent]int // the indexes in all
	holds      map[uint64]*Event  // by token
	named      *Event             // the stored event whose time is in the view's target; nil if there is none
	ofEntry    []Event            // a buffer for readKey
}

type grantEvent struct {
	kind  events.Kind
	token uint64
}

// read begins a reading, and returns the log for it. The caller must hold the lock.
func (s *Store) read(v View) (r *reading, log []*Event) {
	r = &reading{View: v, waitsSince: s.log.lost[waitRoom], grants: map[grantEvent]int{}, holds: map[uint64]*Event{}}
	if at, err := strconv.ParseInt(strings.TrimPrefix(v.target(), pileUpPrefix), 10, 64); err == nil {
		r.named = s.log.byTime[units.Micros(at)]
	}
	return r, s.log.clone()
}

// reset removes all events. The entries that the reading has returned become invalid.
func (r *reading) reset() {
	r.all = r.all[:0]
	r.grants, r.holds = emptied(r.grants), emptied(r.holds)
}

// reusedMapMax is the length of the largest map that emptied reuses. Clearing takes as long as a map has ever been large.
const reusedMapMax = 4 * holdersMax

func emptied[K comparable, V any](m map[K]V) map[K]V {
	if len(m) > reusedMapMax {
		return map[K]V{}
	}
	clear(m)
	return m
}

// addLog adds events of the log, which must come before all others. It skips the keys without an event in a range of Unix times
// in µs, to save time. Of the other keys, it needs all events, because a wait or a pile-up can reach far beyond the range.
func (r *reading) addLog(log []*Event, from, to units.Micros) {
	if r.target() == "" {
		inRange := map[string]bool{}
		for _, e := range log {
			isNear := e.ended()+queuePause >= from && e.began()-e.Held.Micros()-queuePause <= to
			if isNear || e.overlaps(from, to) {
				inRange[e.Key] = true
			}
		}
		log = slices.DeleteFunc(log, func(e *Event) bool { return !inRange[e.Key] })
	}

	r.all = slices.Grow(r.all, len(log))
	for _, stored := range log {
		if stored.Kind == kindHold {
			r.holds[stored.Token] = stored
			continue
		}
		e := *stored
		e.logged = e.At
		r.add(&e)
	}
}

// add adds an event. A grant and its end can be known from several places, and are added once.
func (r *reading) add(e *Event) {
	if !e.isOfGrant() {
		r.all = append(r.all, *e)
		return
	}
	id := grantEvent{e.Kind, e.Token}
	i, known := r.grants[id]
	if !known {
		r.grants[id] = len(r.all)
		r.all = append(r.all, *e)
		return
	}

	// Each node must choose the same one, in whatever order it has stored them.
	if e.logged != 0 && e.At < r.all[i].At {
		r.all[i] = *e
	}
}

// entries returns the entries as people read them: the newest first, and each wait once. Unless the view has a target, they must be
// inRange and match. A pile-up also matches if one of its waits does.
//
// Attempts are joined and pile-ups are formed before the selection, so that an entry is the same in each answer that has it.
func (r *reading) entries(inRange, matches func(*Event) bool) []Event {
	slices.Reverse(r.all) // most of them were in the order of their times
	slices.SortFunc(r.all, newestFirst)
	all := joined(lastAttempts(r.all))
	piles := pileUps(all, r.holds, r.waitsSince)
	explainTallied(all)
	orderGrants(all)

	switch {
	case r.In != "":
		p := r.pileUpIn(all)
		all = slices.DeleteFunc(all, func(e Event) bool { return p == nil || e.PileUp != p || e.Tally != nil })
	case r.ID != "":
		all = r.entryWithID(all, piles)
	case r.Group:
		all = grouped(all, piles, inRange, matches)
	default:
		all = without(all, func(e *Event) bool { return e.Tally != nil || !inRange(e) || !matches(e) })
	}
	slices.SortFunc(all, newestFirst)
	return all
}

// without is like slices.DeleteFunc, whose copy of each event would end up on the heap.
func without(all []Event, isUnwanted func(*Event) bool) []Event {
	kept := all[:0]
	for i := range all {
		if !isUnwanted(&all[i]) {
			kept = append(kept, all[i])
		}
	}
	return kept
}

func grouped(all, piles []Event, inRange, matches func(*Event) bool) []Event {
	hasMatch := map[*PileUp]bool{}
	ofGrant := map[uint64]*PileUp{}
	for i := range all {
		if e := &all[i]; e.PileUp != nil && !hasMatch[e.PileUp] {
			hasMatch[e.PileUp] = matches(e)
		}
		if e := &all[i]; e.PileUp != nil && e.Kind == events.Granted {
			own := *e.PileUp
			own.OwnWait = e.Waited
			ofGrant[e.Token] = &own
		}
	}
	all = without(all, func(e *Event) bool { return e.PileUp != nil || e.Tally != nil || !inRange(e) || !matches(e) })
	for i := range all { // the end of a grant stays in the list, and must not look as if its client had not waited
		if e := &all[i]; e.isOfGrant() {
			e.PileUp = ofGrant[e.Token]
		}
	}
	piles = slices.DeleteFunc(piles, func(e Event) bool { return !inRange(&e) || !hasMatch[e.PileUp] && !matches(&e) })
	return append(all, piles...)
}

func (r *reading) entryWithID(all, piles []Event) []Event {
	if strings.HasPrefix(r.ID, pileUpPrefix) {
		p := r.pileUpIn(all)
		return slices.DeleteFunc(piles, func(e Event) bool { return e.PileUp != p })
	}
	id := currentOutageID(all, r.ID)
	i := slices.IndexFunc(all, func(e Event) bool { return e.ID() == id })
	if i < 0 {
		i = r.indexOfNamed(all)
	}
	if i < 0 || all[i].Tally != nil {
		return nil
	}
	return all[i : i+1]
}

// pileUpIn returns the pile-up that the view's target names, or nil.
func (r *reading) pileUpIn(all []Event) *PileUp {
	i := r.indexOfNamed(all)
	if i < 0 || !strings.HasPrefix(r.target(), pileUpPrefix) {
		return nil
	}
	return all[i].PileUp
}

// indexOfNamed returns the index of the entry that contains the stored event of the view's target, or -1.
func (r *reading) indexOfNamed(all []Event) int {
	n := r.named
	if n == nil {
		return -1
	}
	i := slices.IndexFunc(all, func(e Event) bool { return e.logged == n.At || n.isOfGrant() && e.Kind == n.Kind && e.Token == n.Token })
	if i >= 0 || !isWait(n.Kind) {
		return i
	}
	return slices.IndexFunc(all, func(e Event) bool {
		return isWait(e.Kind) && e.Key == n.Key && e.Client == n.Client && e.began() <= n.At && n.At <= e.At
	})
}

// newestFirst compares events. Within a microsecond, a key may be released, granted and released
// again.
func newestFirst(a, b Event) int {
	if a.At != b.At {
		return cmp.Compare(b.At, a.At)
	}
	return cmp.Or(cmp.Compare(b.Token, a.Token), cmp.Compare(rank(a.Kind), rank(b.Kind)), cmp.Compare(a.Key, b.Key), cmp.Compare(a.Kind, b.Kind))
}

func rank(k events.Kind) int {
	if k == events.Granted {
		return 1
	}
	return 0
}

// overlaps reports whether an entry has lasted into a range of Unix times.
func (e *Event) overlaps(from, to units.Micros) bool {
	last := e.At
	if e.Begins() || e.Kind == events.Outage {
		last += e.Held.Micros()
	}
	return e.began() <= to && last >= from
}
