//go:build linux || darwin

package runreport

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client"
)

// heldToken is the fencing token whose release the fake server accepts by default.
const heldToken = 7

// handOver leaves the success of a run that has ended 30 seconds ago to a sender, while the server is down.
func (w *world) handOver() {
	w.setDown(true)
	with := client.ReleaseOptions{Outcome: client.Succeeded, Cooldown: 2 * time.Hour}
	if err := w.HandOver(Release{Key: "locked", Token: heldToken, With: with, Ago: 30 * time.Second}); err != nil {
		w.t.Fatal(err)
	}
}

func TestAReleaseArrivesSecondsAfterALongOutage(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.handOver()
		w.pass(time.Hour)
		w.setDown(false)
		w.pass(longestQuickPause)
		w.wantResults("locked")
		if got := w.results()[0]; got.Idle < time.Hour+30*time.Second || got.Idle+got.Cooldown != 2*time.Hour || w.senders != 0 {
			t.Errorf("got %+v, and %d senders", got, w.senders)
		}
	})
}

func TestAReleaseOfAnEndedLockMayHaveBeenRecordedEarlier(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		release := Release{Key: "locked", Token: heldToken + 1, With: client.ReleaseOptions{Outcome: client.Succeeded}}
		if err := w.HandOver(release); err != nil {
			t.Fatal(err)
		}
		w.pass(longestQuickPause)
		if line := w.Resume(); !strings.Contains(line, "may not be recorded") || w.senders != 0 {
			t.Errorf("got %q, and %d senders", line, w.senders)
		}
	})
}

func TestALateReleaseLeavesANoteOnlyAboutItsCooldown(t *testing.T) {
	for _, cooldown := range []time.Duration{0, time.Hour} {
		t.Run(cooldown.String(), func(t *testing.T) {
			inWorld(t, func(t *testing.T, w *world) {
				with := client.ReleaseOptions{Outcome: client.Succeeded, Cooldown: cooldown}
				release := Release{Key: "locked", Token: heldToken + 1, With: with, InTime: true}
				if err := w.HandOver(release); err != nil {
					t.Fatal(err)
				}
				w.AwaitRelease(t.Context(), "locked")
				w.wantResults("locked")
				line := w.Resume()
				if cooldown == 0 && line != "" || cooldown > 0 && !strings.Contains(line, "no cooldown began") {
					t.Errorf("got %q", line)
				}
			})
		})
	}
}

func TestARunAwaitsOnlyTheReleaseOfItsOwnKey(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.handOver()
		for key, want := range map[string]time.Duration{"locked": time.Second, "other": 0} {
			began := time.Now()
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			w.AwaitRelease(ctx, key)
			cancel()
			if took := time.Since(began); took != want {
				t.Errorf("%s: waited for %s", key, took)
			}
		}
	})
}

func TestTheNextRunSendsAReleaseWhoseSenderHasDied(t *testing.T) {
	for name, nextRun := range map[string]func(*world) (stop func()){
		"while it waits": func(w *world) func() { return w.SendReleases() },
		"at its end":     func(w *world) func() { w.Resume(); return func() {} },
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(t *testing.T, w *world) {
				w.handOver()
				w.pass(time.Minute)
				w.kill()
				w.setDown(false)
				stop := nextRun(w)
				defer stop()
				w.pass(longestQuickPause)
				w.wantResults("locked")
			})
		})
	}
}
