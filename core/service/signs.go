package service

import (
	"time"

	"github.com/ticketing-io/ticketing/core/internal/due"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

// signSlack is how late the leader may notice that a sign of life is missing. Later, it was suspended or stuck itself,
// and may have missed the sign.
const signSlack = 2 * time.Second

// signs has the watched runs in progress, by when their next sign of life is due. Only the leader has it, so
// a sign needs no entry.
//
// Invariant: while the node serves, it has each run of the table that has a Lease, as of the last settled entry. It can
// have runs that have ended, until they are due. Only the table ends a run, so a run stays here until an entry has done that.
type signs struct {
	byRun map[runID]*sign
	due   due.Queue[*sign]
}

// runID identifies a watched run.
type runID struct {
	key string
	id  uint64
}

// sign is the last sign of life of a run.
type sign struct {
	due.Slot
	run   runID
	lease time.Duration
	ran   time.Duration // the run's duration at the sign
	heard bool          // otherwise the leader only assumes it, because it wasn't there to hear one
}

// expect starts the wait for a run's next sign.
func (ss *signs) expect(next sign, now time.Duration) {
	ss.remove(next.run)
	if ss.byRun == nil {
		ss.byRun = make(map[runID]*sign)
	}
	ss.byRun[next.run] = &next
	ss.due.Add(&next, now+next.lease, next.run.id)
}

func (ss *signs) remove(run runID) {
	old := ss.byRun[run]
	if old != nil {
		ss.due.Remove(old)
		delete(ss.byRun, run)
	}
}

// next returns when the next sign is due, or never.
func (ss *signs) next() time.Duration {
	at, found := ss.due.Next()
	if !found {
		return never
	}
	return at
}

// ending returns what the silence after a sign means. A client with a short lease may have ended in an outage, and never tell.
func (last *sign) ending() lock.Ending {
	if last.heard || last.lease >= wire.SignLease {
		return lock.Lost
	}
	return lock.Finished
}

// adoptWatchedRuns begins to wait for the signs of the runs that this leader hasn't seen begin.
func (s *Service) adoptWatchedRuns() {
	s.table.read(func(m *lock.Machine) {
		for _, j := range m.Jobs() {
			for i := range j.Watched {
				w := &j.Watched[i]
				run := runID{j.Key, w.Watch}
				if w.Lease != 0 && s.signs.byRun[run] == nil {
					s.assumeSign(run, w.Lease, w.Start)
				}
			}
		}
	})
}

// excuseSigns gives each run a whole lease again if the leader was suspended for a quarter of that. The run's client has
// found no server meanwhile, and pauses before its next attempt.
func (s *Service) excuseSigns(suspended time.Duration) {
	if suspended <= signSlack || len(s.signs.byRun) == 0 {
		return
	}
	for id, last := range s.signs.byRun {
		if suspended >= last.lease/4 {
			s.signs.remove(id)
		}
	}
	s.adoptWatchedRuns()
}

// assumeSign gives a run a whole lease from now on. start is its Unix time.
func (s *Service) assumeSign(run runID, lease, start time.Duration) {
	s.signs.expect(sign{run: run, lease: lease, ran: max(s.clock.wall()-start, 0)}, s.clock.now)
}

// noteSign notes the report of a run in progress.
func (s *Service) noteSign(report *lock.Command) {
	run := runID{report.Key, report.Notice.Watch}
	s.signs.expect(sign{run: run, lease: report.Lease, ran: report.Notice.Ran, heard: true}, s.clock.now)
}

// sealSilentRuns adds commands to the entry that give up the runs whose signs have stopped, up to maxRound.
func (s *Service) sealSilentRuns() {
	for range maxRound {
		if s.signs.next() > s.clock.now {
			return
		}
		last, _ := s.signs.due.First()
		run, inProgress := s.table.runInProgress(last.run)
		switch {
		case !inProgress:
			s.signs.remove(last.run)
		case s.clock.now-last.DueAt() > signSlack:
			s.assumeSign(last.run, last.lease, run.Start)
		default:
			s.giveUp(last)
		}
	}
}

// giveUp proposes the end of a silent run. The run is due again after a Tick, because the entry may fail.
func (s *Service) giveUp(last *sign) {
	s.flight.addOrder(lock.Command{
		Kind: lock.KindGiveUp, Key: last.run.key,
		Notice: &lock.Notice{Watch: last.run.id, Ran: last.ran}, Report: lock.Report{Ending: last.ending()},
	}, nil)
	s.signs.due.Remove(last)
	s.signs.due.Add(last, s.clock.now+Tick, last.run.id)
}

func (t *table) runInProgress(id runID) (run lock.Run, found bool) {
	run, known := t.job(id.key).WatchedRun(id.id)
	return run, known && run.Ending == 0
}
