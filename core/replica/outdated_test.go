package replica

import (
	"context"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
)

const (
	sampleLease = 20 * time.Second
	longOutage  = outdatedAge + time.Second
)

// agingServer is a single server with real files, in fake time.
type agingServer struct {
	*meshNode
	t       *testing.T
	options Options
}

func withAgingServer(t *testing.T, do func(s *agingServer)) {
	synctest.Test(t, func(t *testing.T) {
		s := &agingServer{t: t, options: Options{Single: true, DataDir: t.TempDir(), segmentSize: 256 << 10}}
		s.start()
		defer func() { s.end(t) }()
		do(s)
	})
}

func (s *agingServer) start() {
	s.meshNode = new(meshNode)
	var err error
	s.Replica, err = New(s.options)
	noError(s.t, err)
	s.service = service.New(s.Replica, service.Config{Limits: service.DefaultLimits(), Clustered: true})
	s.up.Store(true)
	s.Start(s.service)
	synctest.Wait()
	if st := s.Status(); !st.Ready {
		s.t.Fatalf("not ready: %s", st.Reason)
	}
}

// crash stops the server, and keeps its files as they were while it ran.
func (s *agingServer) crash() {
	synctest.Wait()
	dir := s.t.TempDir()
	noError(s.t, os.CopyFS(dir, os.DirFS(s.options.DataDir)))
	s.end(s.t)
	s.options.DataDir = dir
}

func (s *agingServer) startAfter(outage time.Duration) {
	time.Sleep(outage)
	s.start()
}

func (s *agingServer) forgetRecord() {
	files := aliveIn(s.options.DataDir)
	noError(s.t, os.Remove(files.hidden.path))
	noError(s.t, os.Remove(files.inLog.path))
}

func (s *agingServer) order(kind lock.Kind, token uint64) lock.Result {
	answer := make(chan lock.Result, 1)
	c := lock.Command{Kind: kind, Key: "k", Token: token, Owner: 1, Lease: sampleLease}
	s.service.ProposeCommand(c, func(r lock.Result, _ error) { answer <- r })
	return <-answer
}

func (s *agingServer) wantGrace(want time.Duration) {
	s.t.Helper()
	if st := s.Status(); st.GracePeriod != want || st.AfterCrash != (want > 0) {
		s.t.Fatalf("got a grace period of %v, after a crash: %v; want %v", st.GracePeriod, st.AfterCrash, want)
	}
}

// beginGrace grants a lock, and starts the server again long after a crash.
func (s *agingServer) beginGrace() (token uint64) {
	token = s.order(lock.KindGrant, 0).Token
	s.crash()
	s.startAfter(longOutage)
	s.wantGrace(sampleLease)
	return token
}

func TestOnlyOldDataAfterACrashGetsAGracePeriod(t *testing.T) {
	const idle = 2 * outdatedAge
	for name, c := range map[string]struct {
		idle, outage, clock     time.Duration
		isClean, isUnused, is10 bool // is10: the data is that of 0.10.0, which keeps no record
		want                    time.Duration
	}{
		"quick restart":              {outage: outdatedAge - aliveInterval},
		"quick restart when idle":    {idle: idle, outage: outdatedAge - aliveInterval},
		"long outage":                {idle: idle, outage: longOutage, want: sampleLease},
		"clean stop":                 {outage: longOutage, isClean: true},
		"clock set back a little":    {clock: -time.Minute},
		"clock set back far":         {clock: -time.Hour, want: sampleLease},
		"no lease seen":              {outage: longOutage, isUnused: true, want: GracePeriod},
		"0.10.0 with a recent entry": {outage: time.Minute, is10: true},
		"0.10.0 with an old entry":   {outage: longOutage, is10: true, want: GracePeriod},
		"0.10.0 after a clean stop":  {outage: longOutage, is10: true, isClean: true},
	} {
		t.Run(name, func(t *testing.T) {
			withAgingServer(t, func(s *agingServer) {
				if !c.isUnused {
					s.order(lock.KindRelease, s.order(lock.KindGrant, 0).Token)
					noError(t, s.instance.snapshot()) // so that a replay doesn't show the lease
				}
				time.Sleep(c.idle + 2*aliveCheck)
				if c.isClean {
					s.end(t)
				} else {
					s.crash()
				}
				if c.is10 {
					s.forgetRecord()
				}
				s.options.WallClock = func() time.Time { return time.Now().Add(c.clock) }
				s.startAfter(c.outage)
				s.wantGrace(c.want)
			})
		})
	}
}

func TestGracePeriodAfterACrashAcceptsOnlyReleases(t *testing.T) {
	withAgingServer(t, func(s *agingServer) {
		identity := s.Identity()
		token := s.beginGrace()
		for _, step := range []struct {
			kind lock.Kind
			want lock.Status
		}{{lock.KindRenew, lock.NotCurrent}, {lock.KindRelease, lock.Released}, {lock.KindGrant, lock.InGracePeriod}} {
			if got := s.order(step.kind, token).Status; got != step.want {
				t.Errorf("%v: got %v, want %v", step.kind, got, step.want)
			}
		}
		if st := s.Status(); !st.LostAt.IsZero() || st.Undone != nil || s.Identity() != identity {
			t.Errorf("a loss is reported: %+v", st)
		}

		time.Sleep(sampleLease + time.Millisecond)
		next := s.order(lock.KindGrant, 0).Token
		if next <= token || next > uint64(time.Now().UnixMicro()) {
			t.Errorf("got the token %d after %d, at %d", next, token, time.Now().UnixMicro())
		}
		if got := s.order(lock.KindRenew, next).Status; got != lock.Renewed {
			t.Errorf("renewal after the grace period: got %v", got)
		}
	})
}

func TestRestartsDoNotShortenTheGracePeriodAfterACrash(t *testing.T) {
	withAgingServer(t, func(s *agingServer) {
		token := s.beginGrace()
		time.Sleep(2 * time.Second)
		synctest.Wait()
		if s.instance.snapshot() == nil {
			t.Error("took a snapshot, which lacks the cause of the grace period")
		}
		s.crash()
		s.startAfter(time.Minute)
		s.wantGrace(sampleLease - 2*time.Second)
		s.end(t)
		s.startAfter(time.Hour)
		s.wantGrace(sampleLease - 2*time.Second)
		if got := s.order(lock.KindRenew, token).Status; got != lock.NotCurrent {
			t.Errorf("renewal: got %v", got)
		}
	})
}

func TestAdminEndsTheGracePeriodAfterACrash(t *testing.T) {
	withAgingServer(t, func(s *agingServer) {
		token := s.beginGrace()
		noError(t, s.WaiveGracePeriod())
		synctest.Wait()
		s.wantGrace(0)
		if got := s.order(lock.KindRenew, token).Status; got != lock.Renewed {
			t.Errorf("renewal: got %v", got)
		}
	})
}

func TestWrongClockAfterACrashMovesTheTokensByAYearAtMost(t *testing.T) {
	withAgingServer(t, func(s *agingServer) {
		token := s.order(lock.KindGrant, 0).Token
		s.crash()
		s.options.WallClock = func() time.Time { return time.Now().AddDate(50, 0, 0) }
		s.startAfter(50 * maxClockGain)
		s.wantGrace(sampleLease)
		if got := s.Status().Next; got > token+microseconds(maxClockGain) {
			t.Errorf("the next token is %d after %d", got, token)
		}
	})
}

// hangingNotes never finishes a write until its context ends.
type hangingNotes struct {
	memoryNotes
	ctx context.Context
}

func (n *hangingNotes) Write([]byte) error {
	<-n.ctx.Done()
	return n.ctx.Err()
}

func TestHangingSignOfLifeDelaysNoGrant(t *testing.T) {
	withAgingServer(t, func(s *agingServer) {
		ctx, resume := context.WithCancel(s.t.Context())
		defer resume()
		s.end(t)
		s.options.Alive = &hangingNotes{ctx: ctx}
		s.start()
		began := time.Now()
		if got := s.order(lock.KindGrant, 0).Status; got != lock.Granted || time.Since(began) > 0 {
			t.Errorf("got %v after %v", got, time.Since(began))
		}
	})
}

func TestForecastKnowsTheGracePeriodAfterACrash(t *testing.T) {
	withAgingServer(t, func(s *agingServer) {
		s.order(lock.KindGrant, 0)
		time.Sleep(2 * aliveCheck)
		s.crash()
		for _, want := range []bool{false, true} {
			warning, err := ForecastPause(s.options)
			if got := strings.Contains(warning, "may be outdated. No locks are granted for 20 seconds"); got != want || err != nil {
				t.Errorf("got %q, %v", warning, err)
			}
			time.Sleep(longOutage)
		}
	})
}

func TestRecordAfterARollbackToAnOlderVersion(t *testing.T) {
	began := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
	crashed := aliveRecord{Format: aliveFormat, At: began, Term: 3, Running: true, Longest: sampleLease}
	last := raft.Log{Term: 4, AppendedAt: began.Add(time.Hour)}
	now := began.Add(2 * time.Hour)

	got := crashed.afterStart(now, last, false)
	if got.InDoubt || got.longestLease() != 0 {
		t.Errorf("after that version's clean stop: got %+v", got)
	}
	if got.At = now.Add(leaseLearningTime); got.longestLease() != sampleLease {
		t.Errorf("after the learning time: got %v", got.longestLease())
	}
	crashed.InDoubt = true
	if got := crashed.afterStart(last.AppendedAt, last, false); !got.InDoubt {
		t.Error("a recent entry has ended a doubt")
	}
}

func TestAliveRecordHasAFixedSizeAndAChecksum(t *testing.T) {
	latest := time.Date(9999, 1, 1, 0, 0, 0, 1, time.UTC)
	want := aliveRecord{aliveFormat, aliveMinor, latest, 1<<64 - 1, 1<<64 - 1, true, true, 1<<63 - 1, latest}
	data := want.encode()
	if got := decodeAliveRecord(data); got != want || len(data) != aliveSize {
		t.Errorf("got %+v from %d bytes", got, len(data))
	}
	if got := decodeAliveRecord([]byte(strings.Replace(string(data), "9999", "9998", 1))); got.Format != 0 {
		t.Errorf("accepted a damaged record: %+v", got)
	}
}
