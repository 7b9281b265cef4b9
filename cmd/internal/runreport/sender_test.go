//go:build linux || darwin

package runreport

import (
	"bytes"
	"os"
	"path/filepath"
	"reflect"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/clientlib/clientfile"
)

func TestStoredResultsArriveOldestFirstOverOneConnection(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.job("first", "")
		w.setDown(true)
		for _, key := range []string{"z", "y", "x"} {
			w.Client.Name = key + "[1]"
			wantLine(t, w.finish(w.Start(Run{Key: key, Fields: wire.Fields{Options: wire.Options{Unattended: true}}})), "")
			w.set(func(s *state) { s.step -= time.Hour })
		}
		w.pass(time.Hour)
		if w.senders != 1 {
			t.Errorf("got %d senders", w.senders)
		}
		for i, at := range w.dials[1:] {
			if at.Sub(w.dials[i]) > longestPause {
				t.Errorf("a pause took %s", at.Sub(w.dials[i]))
			}
		}

		w.dials = nil
		w.setDown(false)
		w.pass(longestPause)
		w.wantResults("first", "z", "y", "x")
		for _, a := range w.results()[1:] {
			if a.name != a.key+"[1]" || a.Resent || !a.Unattended {
				t.Errorf("got %+v", a)
			}
		}
		if len(w.dials) != 1 || w.senders != 0 {
			t.Errorf("got %d connections, and %d senders are left", len(w.dials), w.senders)
		}
	})
}

func TestALateResultKnowsHowLongAgoItsRunEnded(t *testing.T) {
	reboot := func(w *world) { w.boot, w.bootedAt = "second", time.Now().Add(-10*time.Minute) }
	for name, c := range map[string]struct {
		change func(*world)
		ago    time.Duration
	}{
		"clock set back":         {func(w *world) { w.step = -24 * time.Hour }, time.Hour},
		"clock set ahead":        {func(w *world) { w.step = 30 * 24 * time.Hour }, time.Hour},
		"suspension":             {func(w *world) { w.slept = 8 * time.Hour }, 9 * time.Hour},
		"reboot":                 {reboot, time.Hour},
		"reboot without a clock": {func(w *world) { reboot(w); w.step = -24 * time.Hour }, 10 * time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(t *testing.T, w *world) {
				w.down = true
				job := client.HoldOptions{Schedule: "@daily", Location: time.UTC, StartedAt: time.Now()}
				r := w.Start(Run{Key: "k", Job: job})
				w.pass(time.Minute)
				ended := time.Now()
				wantLine(t, w.finish(r), "")
				w.kill()
				w.pass(time.Hour)
				c.change(w)
				w.down = false

				r = w.Start(Run{Key: "next"})
				w.pass(0)
				got := w.results()[0]
				if got.Ago != c.ago || got.Waited != time.Minute || got.Clock != wireClock(ended.Add(c.ago)) {
					t.Errorf("got %+v, want ago %s", got, c.ago)
				}
				wantLine(t, w.finish(r), "")
			})
		})
	}
}

func TestAResultIsResentOnlyAfterAServerMayHaveIt(t *testing.T) {
	for name, downAtFirst := range map[string]bool{"by the run": false, "by a sender that died": true} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(t *testing.T, w *world) {
				w.mute, w.down = true, downAtFirst
				r := w.Start(Run{Key: "k"})
				w.pass(time.Minute)
				w.finish(r)
				w.setDown(false)
				w.pass(firstPause)
				w.kill()
				w.set(func(s *state) { s.mute = false })
				wantLine(t, w.Resume(), "")
				w.pass(time.Minute)
				got := w.results()
				if len(got) < 2 || got[0].Resent || !got[1].Resent || got[0].Run != got[1].Run {
					t.Errorf("got %+v", got)
				}
			})
		})
	}
}

func TestRunsAreSilentUntilTheOldestResultIs15MinutesOld(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.down = true
		w.job("oldest", "")
		w.pass(SilentFor - time.Second)
		w.job("k", "")
		w.pass(time.Second)
		w.job("k", `"oldest" is not delivered yet, after 15m0s (3 waiting`)
		wantLine(t, w.Resume(), "connection refused")
		w.setDown(false)
		w.pass(longestPause)
		w.job("k", "")
	})
}

func TestWhatOnlyTheSenderLearnsCostsTheNextRunALine(t *testing.T) {
	for line, change := range map[string]func(*world){
		"rejected it (outdated)":            func(w *world) { w.failure, w.down = wire.CodeOutdated, false },
		"no server accepted it within 7 da": func(w *world) { w.slept = MaxAge },
	} {
		t.Run(line, func(t *testing.T) {
			inWorld(t, func(t *testing.T, w *world) {
				w.down = true
				w.job("k", "")
				w.set(func(*state) { change(w) })
				w.pass(longestPause)
				if w.senders != 0 {
					t.Error("the sender still runs")
				}
				w.set(func(s *state) { s.failure, s.down = "", false })
				w.job("next", line)
				w.job("last", "")
				w.wantResults("next", "last")
			})
		})
	}
}

func TestResultsOutlastARejectedToken(t *testing.T) {
	inWorld(t, func(_ *testing.T, w *world) {
		w.delay, w.rejectsToken = time.Second, true // too slow for a run to learn it
		w.job("a", "")
		w.pass(time.Minute)
		w.job("b", "check the client token")
		w.set(func(s *state) { s.rejectsToken = false })
		w.pass(2 * time.Minute)
		w.wantResults("a", "b")
	})
}

func TestAResultGoesOnlyToItsOwnCluster(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.job("first", "")
		running := w.Start(Run{Key: "running"})
		w.pass(time.Second)
		w.setDown(true)
		w.job("stored", "")
		w.arrivals = nil
		w.set(func(s *state) { s.down, s.origin = false, 8 })
		w.pass(5 * time.Minute)
		wantLine(t, w.finish(running), "another cluster")
		if len(w.arrivals) > 0 {
			t.Errorf("the other cluster got %+v", w.arrivals)
		}

		w.job("new", "another cluster")
		w.pass(replacedAfter)
		w.job("new", "(and 1 more")
		w.job("new", "")
		w.wantResults("new", "new", "new")
	})
}

func TestTheHourForARestoreBeginsWhenTheOtherClusterAppears(t *testing.T) {
	inWorld(t, func(_ *testing.T, w *world) {
		w.job("first", "")
		w.set(func(s *state) { s.mute = true })
		w.job("k", "")
		w.pass(2 * replacedAfter)
		w.set(func(s *state) { s.mute, s.origin = false, 8 })
		w.pass(replacedAfter / 2)
		w.arrivals = nil
		w.set(func(s *state) { s.origin = 7 })
		w.pass(longestPause)
		w.wantResults("k")
	})
}

func TestASenderSendsNoResultOfOtherCredentials(t *testing.T) {
	inWorld(t, func(_ *testing.T, w *world) {
		w.down = true
		w.job("theirs", "")
		w.kill()
		w.Client.Token = "another-secret"
		w.job("ours", "")
		w.setDown(false)
		w.pass(time.Hour)
		w.wantResults("ours")
		w.pass(MaxAge)
		w.job("ours", `"theirs" from`)
	})
}

// The sender reads the clock for a file that it can't send, after each listing. So one step lies between its last listing and its unlock.
func TestAResultThatIsStoredAtAnyStepOfTheSenderIsDelivered(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		s := mustOpen(t, w.Dirs[0])
		mustWrite(t, s.dir()+"/0-0-d"+kindResult, []byte("ticketing-report 3"))
		second := Order{dir: s.dir(), destination: "d", client: w.Client, clock: w.now}
		for step := 0; ; step++ {
			w.arrivals = nil
			putResult(t, s, "d", "first", w.now())
			first, steps := second, 0
			first.clock = func() moment {
				if steps == step {
					putResult(t, s, "d", "second", w.now())
					_ = Send(t.Context(), second) // the results show an error
				}
				steps++
				return w.now()
			}
			_ = Send(t.Context(), first)
			if steps <= step {
				return
			}
			w.wantResults("first", "second")
		}
	})
}

func TestASenderReadsAReplacedClientFileAndOutlastsItsRemoval(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		path := filepath.Join(filepath.Dir(w.Dirs[0]), "client.json")
		mustWrite(t, path, clientfile.File{Addresses: []string{"a:1"}, Token: "secret"}.Encode())
		w.Client.Addrs, w.Client.Token, w.Client.ClientFile = nil, "", path
		w.frozen = "a:1"
		w.job("k", "")
		w.setDown(true)
		mustWrite(t, path, clientfile.File{Addresses: addrs, Token: "secret"}.Encode())
		w.pass(5 * time.Minute)
		os.Remove(path)
		w.setDown(false)
		w.pass(2 * time.Minute)
		w.wantResults("k")
	})
}

func TestAnOrderSurvivesItsPipe(t *testing.T) {
	want := Order{dir: "/d", destination: "e", unsynced: "f", file: &clientfile.File{Token: "g"}}
	want.client = client.Config{Addrs: addrs, ClientFile: "/h", Token: "\xff", TokenFile: "/i"}
	want.client.TLS = client.TLS{Mode: client.TLSCA, CAFile: "/j", CertFile: "/k", KeyFile: "/l", ServerName: "m"}
	var pipe bytes.Buffer
	_ = want.Encode(&pipe) // decoding shows an error
	got, err := DecodeOrder(&pipe)
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v", got, err)
	}
}
