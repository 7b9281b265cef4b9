package replica

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

const clockError = 9 * time.Hour

// fastSite is a site whose clocks a test can set ahead.
type fastSite struct {
	*site
	ahead *atomic.Int64
}

func onFastSite(t *testing.T, nodes int, do func(s fastSite)) {
	ahead := new(atomic.Int64)
	onSite(t, nodes, func(s *site) { do(fastSite{s, ahead}) }, func(o *Options) {
		o.WallClock = func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
	})
}

// grantAheadAndHalt grants a lock under a fast clock, and stops all nodes before they see the right time.
func (s fastSite) grantAheadAndHalt(by time.Duration) {
	s.ahead.Store(int64(by))
	s.hold(1)
	time.Sleep(time.Second) // until the followers have applied it
	synctest.Wait()
	s.halt(s.all()...)
	s.ahead.Store(0)
}

// discard leaves nothing but the grantedFile of each stopped node.
func (s fastSite) discard() {
	for _, o := range s.options {
		kept := contentOf(s.t, o.DataDir, grantedFile)
		s.must(os.RemoveAll(o.DataDir), os.Mkdir(o.DataDir, 0o700), os.WriteFile(filepath.Join(o.DataDir, grantedFile), kept, 0o600))
	}
}

// wantHigherTokens checks that the next token is above all earlier ones, and by at most this much.
func (s fastSite) wantHigherTokens(most uint64) {
	s.t.Helper()
	if next := s.leader(s.t).Status().Next; next <= s.highest || next > s.highest+most {
		s.t.Errorf("the next token is %d, after %d", next, s.highest)
	}
}

func TestDiscardingLowersNoTokenThatIsAheadOfTheClock(t *testing.T) {
	for name, nodes := range map[string]int{"single": 1, "cluster": 3} {
		t.Run(name, func(t *testing.T) {
			onFastSite(t, nodes, func(s fastSite) {
				s.grantAheadAndHalt(clockError)
				s.discard()
				for i := range nodes - 1 { // only the last node has the file, and another one leads
					s.must(os.Remove(filepath.Join(s.options[i].DataDir, grantedFile)))
					last := &s.options[nodes-1].Timers
					last.Heartbeat, last.Election = time.Minute, time.Minute
				}
				s.boot(s.all()...)
				s.wantHigherTokens(2 * reachedStep)
			})
		})
	}
}

func TestSecondRestoreOfABackupLowersNoTokenThatIsAheadOfTheClock(t *testing.T) {
	onFastSite(t, 1, func(s fastSite) {
		var backup bytes.Buffer
		s.hold(1)
		s.must(s.leader(s.t).SaveSnapshot(s.t.Context(), &backup))
		for range 2 {
			s.outrunAJump()
			s.discard()
			s.boot(0)
			s.must(s.leader(s.t).RestoreSnapshot(s.t.Context(), bytes.NewReader(backup.Bytes()), true))
			s.wantHigherTokens(lock.TokenJump + 2*reachedStep)
		}
	})
}

// outrunAJump lets a single server gain more than lock.TokenJump in three starts, and stops it.
func (s fastSite) outrunAJump() {
	for range 2 {
		s.grantAheadAndHalt(10 * maxClockGain)
		s.boot(0)
	}
	s.grantAheadAndHalt(10 * maxClockGain)
}

func TestSalvageLowersNoTokenThatIsAheadOfTheClock(t *testing.T) {
	onFastSite(t, 1, func(s fastSite) {
		s.outrunAJump()
		s.must(os.RemoveAll(filepath.Join(s.options[0].DataDir, "log")))
		_, err := Salvage(s.options[0], true)
		s.must(err)
		s.boot(0)
		s.wantHigherTokens(lock.TokenJump + 1)
	})
}

func TestLeadOfTheTokensDoesNotGrowAndEnds(t *testing.T) {
	onFastSite(t, 1, func(s fastSite) {
		end := time.Now().Add(clockError)
		s.grantAheadAndHalt(clockError)
		for range 3 {
			s.boot(0)
			s.wantHigherTokens(1)
			if got := s.leader(s.t).TokenTime(); got.Sub(end).Abs() > time.Second {
				s.t.Errorf("the lead ends at %v, want %v", got, end)
			}
			s.grantAheadAndHalt(0)
		}
		s.discard()
		time.Sleep(clockError)
		s.boot(0)
		if lead := time.Until(s.leader(s.t).TokenTime()); lead > 0 {
			s.t.Errorf("the tokens are still %v ahead", lead)
		}
		s.wantHigherTokens(2 * reachedStep)
	})
}

func TestGrantsContinueWhileTheirTimeCannotBeRecorded(t *testing.T) {
	onFastSite(t, 1, func(s fastSite) {
		s.hold(1)
		path := filepath.Join(s.options[0].DataDir, grantedFile)
		s.must(os.Remove(path), os.Mkdir(path, 0o700))
		s.ahead.Store(int64(clockError))
		s.hold(2)

		s.must(os.Remove(path))
		time.Sleep(reachedRetry)
		s.grantAheadAndHalt(0)
		s.discard()
		s.boot(0)
		s.wantHigherTokens(2 * reachedStep)
	})
}

// A recovery records its skipped tokens before the counter has regained its time, and the node may crash in between.
func TestRaisingOneRecordedNumberKeepsTheOther(t *testing.T) {
	dir := t.TempDir()
	var h hints
	noError(t, h.load(dir))
	want := func(skipped, reached uint64) {
		t.Helper()
		var stored hints
		noError(t, stored.load(dir))
		if *stored.granted.value.Load() != skipped || stored.granted.reached.Load() != reached {
			t.Errorf("got %q, want %d and %d", contentOf(t, dir, grantedFile), skipped, reached)
		}
	}
	noError(t, h.granted.raiseBoth(0, reachedStep))
	noError(t, h.granted.raise(lock.TokenJump))
	want(lock.TokenJump, reachedStep)
	noError(t, h.granted.raiseBoth(0, 2*reachedStep))
	want(lock.TokenJump, 2*reachedStep)
}

func TestDamageToTheRecordedTimeIsNoticed(t *testing.T) {
	const skipped, reached uint64 = lock.TokenJump, 6_700_417 * reachedStep
	dir, intact := t.TempDir(), fmt.Sprintf("%d reached=%d\n", skipped, reached)
	want := func(content []byte, skipped, reached uint64) {
		noError(t, os.WriteFile(filepath.Join(dir, grantedFile), content, 0o600))
		var h hints
		noError(t, h.load(dir))
		if *h.granted.value.Load() != skipped || h.granted.reached.Load() != reached {
			t.Fatalf("%q: got %d and %d", content, *h.granted.value.Load(), h.granted.reached.Load())
		}
	}
	want([]byte(intact), skipped, reached)
	for bit := range 8 * len(intact) {
		content := []byte(intact)
		want(content[:bit/8], unknownSkipped, 0)
		content[bit/8] ^= 1 << (bit % 8)
		want(content, unknownSkipped, 0)
	}
}
