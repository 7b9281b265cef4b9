package service

import (
	"time"

	"github.com/ticketing-io/ticketing/core/internal/due"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/limits"
)

// watchGrain is the grid on which the waits of observers end, so that one entry confirms many.
const watchGrain = 250 * time.Millisecond

// watch is an unanswered request for the holders of a key, or for the stop of one grant.
type watch struct {
	due.Slot // in watches.ends; ordered by the number of the last entry that was sealed before it arrived
	session  *Session
	id       uint64
	key      string
	version  uint64
	token    uint64 // of the grant; 0 for all holders

	inKey, inSession link[watch]
}

// confirmedBy reports whether the entry was sealed after the watch arrived.
func (w *watch) confirmedBy(f *flight) bool { return w.Order() < f.number }

// hasNews reports whether the table has something that the observer doesn't know.
func (all *watches) hasNews(w *watch, m *lock.Machine) bool {
	if w.token == 0 {
		version, _ := m.Version(w.key)
		return version != w.version
	}
	g, held := m.Grant(w.key, w.token)
	return !held || g.Stop != nil || all.evictions.find(w.key, w.token) != nil
}

func (w *watch) refusal(code string) *Answer {
	return &Answer{Outcome: Busy, Key: w.key, Owner: w.id, Ext: &wire.Fields{Code: code}}
}

// watchers are the watches of one key.
type watchers struct {
	list[watch]
	answer    *wire.Fields
	entry     uint64 // after which answer was read
	announced uint64 // the last entry whose changes were announced
}

// watches has the requests of observers, until the holders of their key change or their wait ends.
//
// Invariant: each watch is in byKey, in ends, in its session's list and in the ledger. It learns the holders only after
// an entry that was sealed after it arrived. A deposed leader can't commit one, so it never reports outdated holders.
type watches struct {
	byKey map[string]*watchers
	ends  due.Queue[*watch]

	table     *table
	usage     *usage
	losses    *losses
	evictions *evictions
	out       *outbox
}

func newWatches(t *table, u *usage, l *losses, e *evictions, out *outbox) watches {
	return watches{byKey: make(map[string]*watchers), table: t, usage: u, losses: l, evictions: e, out: out}
}

// Observe answers with the holders of a key when their version is not x.Version, or x.Wait has passed. It
// blocks like a probe. crowded is the same as in an Acquire.
func (s *Service) Observe(c *Session, id uint64, key string, x *wire.Fields, crowded bool) {
	s.watch(&watch{session: c, id: id, key: key, version: x.Version}, x.Wait, crowded)
}

// WatchGrant answers when the grant with this token has been asked to stop, is being evicted or has ended, or x.Wait
// has passed. It blocks like a probe. A crowded server accepts it, because a holder keeps its connection anyway.
func (s *Service) WatchGrant(c *Session, id uint64, key string, token uint64, x *wire.Fields) {
	s.watch(&watch{session: c, id: id, key: key, token: token}, x.Wait, false)
}

func (s *Service) watch(w *watch, wait time.Duration, crowded bool) {
	c, id, key := w.session, w.id, w.key
	s.lock(c)
	defer s.unlock()
	served := s.await(c, kindProbe)
	if !served {
		s.turnAway(c)
		return
	}
	p := s.usage.spaces.of(key)
	startsToWait := wait > 0 && c.waiters.len == 0 && c.watches.len == 0
	switch {
	case !p.mayObserve(c):
		s.deny(c, id, key, "observe")
	case s.table.summary.Grace: // a holder may be missing from the table
		s.out.deliver(c, w.refusal(RefusedGracePeriod.String()))
	case crowded && startsToWait:
		s.out.deliver(c, w.refusal(wire.CodeCrowded))
	case s.usage.observersFull(p):
		s.noteRefusal(limits.Observers)
		s.out.deliver(c, w.refusal(limits.Observers))
	default:
		s.watches.add(w, wait, &s.flight)
		s.proposeNext()
	}
}

func (all *watches) add(w *watch, wait time.Duration, f *flight) {
	same := all.byKey[w.key]
	if same == nil {
		same = new(watchers)
		all.byKey[w.key] = same
	}
	same.pushBack(&w.inKey, w)
	w.session.watches.pushBack(&w.inSession, w)
	all.usage.countObserver(w.key, 1)

	var news bool
	all.table.read(func(m *lock.Machine) { news = all.hasNews(w, m) })
	end := all.table.clock.now
	if !news && wait > 0 {
		end = (end + wait + watchGrain - 1).Truncate(watchGrain)
	}
	all.ends.Add(w, end, f.number)
}

func (all *watches) remove(w *watch) {
	same := all.byKey[w.key]
	same.remove(&w.inKey)
	if same.len == 0 {
		delete(all.byKey, w.key)
	}
	w.session.watches.remove(&w.inSession)
	all.usage.countObserver(w.key, -1)
	all.ends.Remove(w)
}

func (all *watches) removeAllOf(c *Session) {
	for c.watches.len > 0 {
		all.remove(c.watches.first())
	}
}

// nextEnd returns when a watch needs the next entry, or never.
func (all *watches) nextEnd() time.Duration {
	if at, ok := all.ends.Next(); ok {
		return at
	}
	return never
}

// answer answers the observers that an applied entry has news for, or whose wait is over.
func (all *watches) answer(out *lock.Outcome, f *flight) {
	if len(all.byKey) == 0 {
		return
	}
	for _, c := range out.Changes {
		all.announce(c.Key, f)
	}
	for _, key := range out.Intervened {
		all.announce(key, f)
	}
	if f.lost { // the lost entry may have changed any key
		for key := range all.byKey {
			all.announce(key, f)
		}
	}
	for {
		w, ok := all.ends.First()
		if !ok || w.DueAt() > f.entry.Elapsed || !w.confirmedBy(f) {
			return
		}
		all.answerOne(w, f)
	}
}

// announce answers the watches of a key that have news. Those that came too late for this entry get
// the next one.
func (all *watches) announce(key string, f *flight) {
	same := all.byKey[key]
	if same == nil || same.announced == f.number {
		return
	}
	same.announced = f.number
	var informed []*watch
	all.table.read(func(m *lock.Machine) {
		for w := range same.all() {
			if all.hasNews(w, m) {
				informed = append(informed, w)
			}
		}
	})
	for _, w := range informed {
		if w.confirmedBy(f) {
			all.answerOne(w, f)
		} else {
			all.endWait(w)
		}
	}
}

// hurry lets the next entry answer the watches of a grant.
func (all *watches) hurry(key string, token uint64) {
	same := all.byKey[key]
	if same == nil {
		return
	}
	for w := range same.all() {
		if w.token == token {
			all.endWait(w)
		}
	}
}

func (all *watches) endWait(w *watch) {
	all.ends.Remove(w)
	all.ends.Add(w, all.table.clock.now, w.Order())
}

func (all *watches) answerOne(w *watch, f *flight) {
	a := Answer{Outcome: Observed, Key: w.key, Token: w.token, Owner: w.id}
	if w.token == 0 {
		a.Ext = all.holders(w.key, f)
	} else {
		a.Ext = all.grantFields(w)
	}
	all.out.deliver(w.session, &a)
	all.remove(w)
}

// holders reads the holders of a watched key, once for each entry.
func (all *watches) holders(key string, f *flight) *wire.Fields {
	same := all.byKey[key]
	if same.entry != f.number {
		same.entry = f.number
		all.table.read(func(m *lock.Machine) { same.answer = holderFields(m, key) })
	}
	return same.answer
}

func holderFields(m *lock.Machine, key string) *wire.Fields {
	var list []wire.Holder
	var reserved time.Duration
	for g := range m.Holders(key) {
		reserved = reservedFor(&g, m.Now())
		list = append(list, wire.Holder{Token: g.Token, Slots: max(1, g.Slots), Name: g.Holder.Name, Note: g.Note})
		if len(list) == wire.MaxListed {
			break
		}
	}
	version, holders := m.Version(key)
	options := wire.Options{Version: version, Count: uint64(holders), Holders: wire.EncodeHolders(list)}
	return &wire.Fields{Options: options, Reserve: reserved}
}

// heldFields says that a watched grant is current.
var heldFields = &wire.Fields{Options: wire.Options{Count: 1}}

func (all *watches) grantFields(w *watch) *wire.Fields {
	g, held := all.table.grant(w.key, w.token)
	if !held {
		return all.losses.explain(w.session, w.key, w.token)
	}
	if e := all.evictions.find(w.key, w.token); e != nil {
		e.told = true
		return forcedFields
	}
	return withReserve(withStop(heldFields, g.Stop), reservedFor(&g, all.table.clock.now))
}

// refuseAll tells all observers that this node no longer knows the holders.
func (all *watches) refuseAll() {
	for all.ends.Len() > 0 {
		w, _ := all.ends.First()
		all.remove(w)
		all.out.deliver(w.session, w.refusal(RefusedDraining.String()))
	}
}
