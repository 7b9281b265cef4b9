package replica

import (
	"reflect"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
)

// entriesDuring returns how many entries the leader commits during a call.
func (s *site) entriesDuring(do func()) uint64 {
	synctest.Wait()
	before := s.leader(s.t).Status().Last
	do()
	synctest.Wait()
	return s.leader(s.t).Status().Last - before
}

// lockOnce acquires and releases a lock.
func (s *site) lockOnce() {
	s.highest = s.acquire("k").Token
	s.run(lock.Command{Kind: lock.KindRelease, Key: "k", Token: s.highest})
}

func TestAcquireCostsOneCommitAfterAQuietPeriod(t *testing.T) {
	onSite(t, 1, func(s *site) {
		s.lockOnce()
		for _, quiet := range []time.Duration{1300 * time.Millisecond, 14 * time.Second, 17 * time.Second, time.Minute} {
			idle := s.entriesDuring(func() { time.Sleep(quiet) })
			if most := uint64(quiet/stepInterval) + 1; idle > most {
				s.t.Errorf("%d entries in %v of quiet, want at most %d", idle, quiet, most)
			}
			if got := s.entriesDuring(s.lockOnce); got != 2 {
				s.t.Errorf("after %v, an acquire and its release took %d entries", quiet, got)
			}
			if lag := time.Since(time.UnixMicro(int64(s.highest))); lag.Abs() >= maxTokenLag {
				s.t.Errorf("after %v, the token is %v behind the clock", quiet, lag)
			}
		}
	})
}

func TestClockThatIsFastOnlyBetweenGrantsLeavesNoLead(t *testing.T) {
	onFastSite(t, 1, func(s fastSite) {
		s.lockOnce()
		s.ahead.Store(int64(clockError))
		time.Sleep(3 * stepInterval)
		if lag := time.Since(s.leader(s.t).TokenTime()); lag < 0 || lag > maxSharedStep {
			s.t.Errorf("the counter is %v behind the right time", lag)
		}
	})
}

func TestStepsPauseWhenAFastClockIsCorrected(t *testing.T) {
	onFastSite(t, 1, func(s fastSite) {
		s.ahead.Store(int64(clockError))
		s.lockOnce()
		s.ahead.Store(0)
		if got := s.entriesDuring(func() { time.Sleep(3 * stepInterval) }); got != 0 {
			s.t.Errorf("%d entries have kept the counter ahead of the clock", got)
		}
	})
}

func TestRefusedStepsDoNotUseUpTheAllowedGain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := tokenClock{started: time.Now()}
		week, year := microseconds(7*24*time.Hour), microseconds(maxClockGain)
		for attempt := range 100 {
			if step, limited := c.step(0, week); step != week || limited {
				t.Fatalf("attempt %d: got a step of %d, limited: %t", attempt, step, limited)
			}
		}
		if step, limited := c.step(week, 2*year); step != year-week || !limited {
			t.Errorf("under a fast clock: got a step of %d, limited: %t", step, limited)
		}
	})
}

// The start of an epoch can move the counter by any amount, for example after a restore.
func TestRequestEndsAfterTheStartOfAnEpoch(t *testing.T) {
	f := newFSM(nil, func(err error) { t.Error(err) }, func() {})
	start := &raft.Log{Index: 5, Term: 2, Data: lock.AppendEntry(nil, &lock.Entry{First: 100})}
	f.Apply(start)
	request := &raft.AppendEntriesRequest{Term: 2, Entries: []*raft.Log{start, {Index: 6, Term: 2}}}
	if got := (catchUpTransport{lastStep: &f.lastStep}).upToLastStep(request); len(got) != 1 {
		t.Errorf("got %d entries in the first request", len(got))
	}
}

func TestCounterStandsStillUntilTheFirstGrantOfAnEpoch(t *testing.T) {
	onSite(t, 1, func(s *site) {
		s.lockOnce()
		ri, err := s.leader(s.t).current()
		s.must(err)
		ri.leadership.endEpoch()
		time.Sleep(time.Second)
		if got := s.entriesDuring(func() { time.Sleep(3 * stepInterval) }); got != 0 {
			s.t.Errorf("got %d entries", got)
		}
	})
}

func TestUnusedServerStopsWriting(t *testing.T) {
	inMesh(t, 1, nil, func(t *testing.T, m *mesh) {
		n := m.leader(t)
		n.service.ProposeCommand(lock.Command{Kind: lock.KindGrant, Key: "k", Owner: 1, Lease: time.Second}, func(lock.Result, error) {})
		end := time.Now().Add(maxSteppedQuiet)
		time.Sleep(maxSteppedQuiet + 3*stepInterval)
		if early := end.Sub(n.TokenTime()); early < 0 || early > maxSharedStep {
			t.Errorf("the last step was %v before the end", early)
		}
	})
}

func TestTailJumpCoversASharedStepAndAFullWrite(t *testing.T) {
	const commandsPerEntry = 2 * service.MaxForcedReleases
	const releasedJump = 1 << 24 // the next leader may run an older version
	commands := uint64(raft.DefaultConfig().MaxAppendEntries * commandsPerEntry)
	if moved := microseconds(maxSharedStep) + commands; moved >= min(lock.TailJump, releasedJump) {
		t.Errorf("one write can move the counter by %d", moved)
	}
}

// One run expires before the commands of an entry, and another is ended by its second command.
func TestServiceGetsTheSameOutcomeWithAStep(t *testing.T) {
	const first = 100 // token
	start := func(key string, lease time.Duration) lock.Command {
		return lock.Command{Kind: lock.KindStart, Key: key, Lease: lease, Wall: time.Hour, Options: &lock.Options{Job: true}}
	}
	outcome := func(p proposal) (out lock.Outcome) {
		m := lock.New()
		m.Apply(&lock.Entry{First: first, Commands: []lock.Command{start("a", time.Hour), start("b", time.Second)}}, new(lock.Outcome))
		var e lock.Entry
		noError(t, lock.DecodeEntry(p.data, &e))
		m.Apply(&e, &out)
		p.hideStep(&out)
		return out
	}
	commands := []lock.Command{start("c", time.Hour), {Kind: lock.KindRelease, Key: "a", Token: first}}
	plain := proposal{data: lock.AppendEntry(nil, &lock.Entry{Epoch: 1, Elapsed: time.Minute, Commands: commands})}
	stepped := plain
	stepped.addStep(first)

	if got, want := outcome(stepped), outcome(plain); len(want.Runs) != 2 || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v with two runs", got, want)
	}
}
