//go:build linux || darwin

package runreport

import (
	"context"
	"errors"
	"net"
	"slices"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

func TestARunSignsAboutOnceAMinuteWithOneShortConnection(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.job("first", "")
		w.dials, w.arrivals = nil, nil
		r := w.Start(Run{Key: "k"})
		w.pass(10 * time.Minute)
		if w.open != 0 || len(w.dials) != len(w.arrivals) || len(w.arrivals) > 13 {
			t.Errorf("%d signs took %d connections, and %d are open", len(w.arrivals), len(w.dials), w.open)
		}
		wantLine(t, w.finish(r), "")
		for i, a := range w.arrivals[1:] {
			gap := a.at.Sub(w.arrivals[i].at)
			if gap > wire.SignInterval || a.Lease != wire.SignLease {
				t.Errorf("got the lease %s after %s", a.Lease, gap)
			}
		}
		if w.results()[0].Waited != 10*time.Minute || w.senders != 0 {
			t.Errorf("got %+v, and %d senders", w.results(), w.senders)
		}
	})
}

func TestAStopReachesARunWithinAMinuteAndOnce(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		stops := make(chan bool, 10)
		r := w.Start(Run{Key: "k", Stop: func(string, string) { stops <- true }})
		w.pass(5 * time.Minute)
		w.set(func(s *state) { s.stop = true })
		for range 3 {
			w.pass(wire.SignInterval)
			if len(stops) != 1 {
				t.Errorf("got %d stops", len(stops))
			}
		}
		wantLine(t, w.finish(r), "")
	})
}

func TestRunsThatStartTogetherSignApart(t *testing.T) {
	perSecond := map[time.Duration]int{}
	for range 2000 {
		perSecond[new(pace).next(nil).Truncate(time.Second)]++
	}
	for second, count := range perSecond {
		if count > 100 {
			t.Errorf("%d of 2000 runs sign after %s", count, second)
		}
	}
}

func TestAnOwnLeaseKeepsTheQuickPace(t *testing.T) {
	for name, c := range map[string]struct {
		lease, interval time.Duration
	}{
		"own lease":   {time.Minute, time.Second},
		"short lease": {2 * time.Second, 500 * time.Millisecond},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(t *testing.T, w *world) {
				r := w.Start(Run{Key: "k", Lease: c.lease})
				w.pass(10 * c.interval)
				if len(w.arrivals) != 11 || w.arrivals[10].Lease != c.lease || len(w.dials) > 2 {
					t.Errorf("got %d signs with the lease %s over %d connections", len(w.arrivals), w.arrivals[0].Lease, len(w.dials))
				}
				wantLine(t, w.finish(r), "")
			})
		})
	}
}

func TestFailedSignsBackOffAndResumeInTime(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.down = true
		r := w.Start(Run{Key: "k"})
		w.pass(10 * time.Minute)
		if len(w.dials) > 50*len(addrs) {
			t.Errorf("%d dials in ten minutes", len(w.dials))
		}
		w.setDown(false)
		w.pass(wire.SignInterval)
		if len(w.arrivals) == 0 {
			t.Error("no sign within a minute")
		}
		wantLine(t, w.finish(r), "")
	})
}

func TestASlowServerGetsOneHandshakeFromTheRunAndOneFromTheSender(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.Client.Addrs = []string{w.leader}
		w.delay = 2 * time.Second
		w.job("k", "")
		w.pass(time.Minute)
		w.wantResults("k")
		if len(w.dials) != 2 || w.results()[0].Resent {
			t.Errorf("got %d dials, and %+v", len(w.dials), w.results())
		}
	})
}

func TestAReportFindsTheNewLeaderWhileTheLastOneHangs(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.job("first", "")
		w.set(func(s *state) { s.frozen, s.leader = s.leader, "c:1" })
		w.job("second", "")
		w.pass(time.Minute)
		w.dials = nil
		w.job("third", "")
		w.wantResults("first", "second", "third")
		if len(w.dials) > 2 {
			t.Errorf("got %d dials, want at most one for the start and one for the result", len(w.dials))
		}
	})
}

func TestAReportFindsTheLeaderBehindALoadBalancer(t *testing.T) {
	inWorld(t, func(_ *testing.T, w *world) {
		w.Client.Addrs = []string{"balancer:1"}
		w.balanced = []string{"a:1", "c:1", "a:1", "b:1", "b:1"}
		w.job("k", "")
		w.wantResults("k")
	})
}

func TestAFinalErrorCostsItsLineAtOnceAndStoresNothing(t *testing.T) {
	for line, cause := range map[string]func(*world){
		"check the client token": func(w *world) { w.rejectsToken = true },
		"jobs_full":              func(w *world) { w.failure = wire.CodeJobsFull },
		"finish its upgrade":     func(w *world) { w.level = wire.BaseLevel - 1 },
		"missing.json":           func(w *world) { w.Client.Addrs, w.Client.Token, w.Client.ClientFile = nil, "", "/missing.json" },
	} {
		t.Run(line, func(t *testing.T) {
			inWorld(t, func(t *testing.T, w *world) {
				cause(w)
				w.job("k", line)
				if w.senders != 0 {
					t.Error("a sender runs")
				}
			})
		})
	}
}

func TestARunIsNotSilentIfNothingMayDeliverItsResult(t *testing.T) {
	for line, cause := range map[string]func(*world){
		"no directory can store it": func(w *world) { w.Dirs = []string{"/dev/null/store"} },
		"too many processes":        func(w *world) { w.StartSender = func(Order) error { return errors.New("too many processes") } },
		"may end with the unit":     func(w *world) { w.SenderRisk = "may end with the unit" },
	} {
		t.Run(line, func(t *testing.T) {
			inWorld(t, func(_ *testing.T, w *world) {
				cause(w)
				w.down = true
				w.job("k", line)
			})
		})
	}
}

func TestWhereNoSenderSurvivesTheNextRunDelivers(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.SenderRisk, w.StartSender = "the container ends", func(Order) error { return nil }
		w.down = true
		w.job("first", "the container ends")
		w.set(func(s *state) { s.down, s.delay = false, 10*time.Millisecond })
		w.job("second", "")
		if len(w.results()) != 2 || !slices.ContainsFunc(w.results(), func(a arrival) bool { return a.key == "first" }) {
			t.Errorf("got %+v", w.results())
		}
	})
}

func TestAResultIsStoredIfItsReportsGetNoTurnBeforeTheHandOver(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		r := w.newReporter(Run{Key: "k"})
		time.AfterFunc(finishTime-2*turnTime, r.sendReports)
		wantLine(t, w.finish(r), "")
		w.pass(time.Minute)
		w.wantResults("k")
	})
}

func TestFinishDoesNotWaitForASenderWhoseStartHangs(t *testing.T) {
	inWorld(t, func(_ *testing.T, w *world) {
		w.down = true
		w.StartSender = func(Order) error {
			sleep(w.senderLife, 10*time.Second)
			return nil
		}
		w.job("k", "its sender may not have started")
		w.SenderRisk = "may end with the unit"
		w.job("k", "may end with the unit")
	})
}

func TestAStoredResultWaitsUntilTheUpgradeIsFinished(t *testing.T) {
	inWorld(t, func(_ *testing.T, w *world) {
		w.level, w.down = wire.BaseLevel-1, true
		w.job("stored", "")
		w.setDown(false)
		w.pass(time.Minute)
		w.wantResults()
		w.set(func(s *state) { s.level = wire.BaseLevel })
		w.pass(2 * time.Minute)
		w.job("direct", "")
		w.wantResults("stored", "direct")
	})
}

// The former cluster still serves, and accepts the credentials.
func TestAReportFollowsItsAddressToAnotherCluster(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.Client.Addrs = []string{"name:1"}
		w.job("before", "")

		var dialed []string
		w.set(func(s *state) { s.leader = "name:1" })
		w.Client.Dial = func(ctx context.Context, network, addr string) (net.Conn, error) {
			w.set(func(*state) { dialed = append(dialed, addr) })
			return w.dial(ctx, network, addr)
		}
		w.job("after", "")
		w.wantResults("before", "after")
		if slices.Contains(dialed, "b:1") {
			t.Errorf("got dials to %q, with the leader of the former cluster", dialed)
		}
	})
}
