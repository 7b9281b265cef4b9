package service

import (
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/internal/due"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

// watchGrain is the grid on which the waits of observers end, so that one entry confirms many.
const watchGrain = 250 * time.Millisecond

// watch is an unanswered request for the holders of a key. Its answer needs an entry that was sealed after
// it arrived, which a deposed leader can't commit.
type watch struct {
	due.Slot // in Service.watchEnds; ordered by the number of entries that were sealed before it arrived
	session  *Session
	id       uint64
	key      string
	version  uint64

	inKey, inSession link[watch]
}

// watchers are the watches of one key.
type watchers struct {
	list[watch]
	answer *wire.Fields
	entry  uint64 // after which answer was read
}

// Observe answers with the holders of a key when their version is not x.Version, or x.Wait has passed. It
// blocks like a probe. crowded is the same as in an Acquire.
func (s *Service) Observe(c *Session, id uint64, key string, x *wire.Fields, crowded bool) {
	s.lock(c)
	defer s.unlock()
	if !s.await(c, kindProbe) {
		return
	}
	w := &watch{session: c, id: id, key: key, version: x.Version}
	switch p, n := s.spaces.of(key), s.watchEnds.Len(); {
	case s.summarizer == nil:
		s.deliver(c, Answer{Outcome: Failed, Owner: id, Ext: &wire.Fields{Code: wire.CodeUnsupported, Message: "this server can't list holders"}})
	case !p.mayObserve(c):
		s.deny(c, id, key, "observe")
	case s.summary.Grace: // a holder may be missing from the table
		s.refuseWatch(w, RefusedGracePeriod.String())
	case crowded && x.Wait > 0 && c.waiters.len == 0 && c.watches.len == 0:
		s.refuseWatch(w, wire.CodeCrowded)
	case n >= wire.MaxObservers || s.spaces.overShare(p.observers, n, wire.MaxObservers):
		s.refuseWatch(w, "observers")
	default:
		s.addWatch(w, x.Wait)
		s.proposeNext()
		s.arm()
	}
}

func (s *Service) refuseWatch(w *watch, code string) {
	s.deliver(w.session, Answer{Outcome: Busy, Key: w.key, Owner: w.id, Ext: &wire.Fields{Code: code}})
}

func (s *Service) addWatch(w *watch, wait time.Duration) {
	same := s.watches[w.key]
	if same == nil {
		same = new(watchers)
		s.watches[w.key] = same
	}
	same.pushBack(&w.inKey, w)
	w.session.watches.pushBack(&w.inSession, w)
	s.spaces.of(w.key).observers++
	end := s.now
	s.read(func(m *lock.Machine) {
		if version, _ := m.Version(w.key); version == w.version && wait > 0 {
			end = (s.now + wait + watchGrain - 1).Truncate(watchGrain)
		}
	})
	s.watchEnds.Add(w, end, s.entries)
}

func (s *Service) removeWatch(w *watch) {
	same := s.watches[w.key]
	if same.remove(&w.inKey); same.len == 0 {
		delete(s.watches, w.key)
	}
	w.session.watches.remove(&w.inSession)
	s.spaces.of(w.key).observers--
	s.watchEnds.Remove(w)
}

// answerWatches answers the observers that an applied entry has news for, or whose wait is over.
func (s *Service) answerWatches(out *lock.Outcome) {
	if len(s.watches) == 0 {
		return
	}
	for _, c := range out.Changes {
		s.announceHolders(c.Key)
	}
	if s.outcomeLost {
		for key := range s.watches {
			s.announceHolders(key)
		}
	}
	for w, ok := s.watchEnds.First(); ok && w.DueAt() <= s.entry.Elapsed && w.Order() < s.entries; w, ok = s.watchEnds.First() {
		s.answerWatch(w)
	}
}

func (s *Service) announceHolders(key string) {
	same := s.watches[key]
	if same == nil || same.entry == s.entries {
		return
	}
	version := s.holdersAnswer(key).Version
	for _, w := range slices.Collect(same.all()) {
		switch {
		case w.version == version:
		case w.Order() < s.entries:
			s.answerWatch(w)
		default:
			s.watchEnds.Remove(w)
			s.watchEnds.Add(w, s.now, w.Order())
		}
	}
}

func (s *Service) answerWatch(w *watch) {
	s.deliver(w.session, Answer{Outcome: Observed, Key: w.key, Owner: w.id, Ext: s.holdersAnswer(w.key)})
	s.removeWatch(w)
}

// holdersAnswer reads the holders of a watched key, once for each entry.
func (s *Service) holdersAnswer(key string) *wire.Fields {
	same := s.watches[key]
	if same.entry == s.entries {
		return same.answer
	}
	s.read(func(m *lock.Machine) {
		var list []wire.Holder
		for g := range m.Holders(key) {
			if list = append(list, wire.Holder{Token: g.Token, Slots: max(1, g.Slots), Name: g.Holder.Name, Note: g.Note}); len(list) == wire.MaxListed {
				break
			}
		}
		version, count := m.Version(key)
		same.entry, same.answer = s.entries, &wire.Fields{Options: wire.Options{Version: version, Count: uint64(count), Holders: wire.EncodeHolders(list)}}
	})
	return same.answer
}

// refuseWatches tells all observers that this node no longer knows the holders.
func (s *Service) refuseWatches() {
	for w, ok := s.watchEnds.First(); ok; w, ok = s.watchEnds.First() {
		s.removeWatch(w)
		s.refuseWatch(w, RefusedDraining.String())
	}
}
