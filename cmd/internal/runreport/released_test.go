//go:build linux || darwin

package runreport

import (
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/test/released"
)

// The recorded job has failed while its server was down. An hour later, today's program runs a job with the same settings.
func TestAResultThatAReleaseStoredIsDelivered(t *testing.T) {
	for _, rec := range released.Newest(released.V0_5) {
		t.Run(rec.Name, func(t *testing.T) { deliverRecordedResult(t, rec) })
	}
}

// onlyResultIn returns the result in a recorded directory's only file of a kind.
func onlyResultIn(t *testing.T, dir, kind string) *result {
	files, _ := filepath.Glob(filepath.Join(dir, "*"+kind)) // the pattern is valid
	if len(files) != 1 {
		t.Fatalf("got the files %q, want one result", files)
	}
	data, err := os.ReadFile(files[0])
	if err != nil {
		t.Fatal(err)
	}
	stored, err := decodeResult(data)
	if err != nil {
		t.Fatal(err)
	}
	return stored
}

func deliverRecordedResult(t *testing.T, rec released.Recording) {
	dir := filepath.Join(released.Files(t, rec.Name, "results"), "results")
	stored := onlyResultIn(t, dir, kindResult)
	if stored.origin == 0 {
		t.Fatalf("got %+v", stored)
	}

	inWorld(t, func(t *testing.T, w *world) {
		const addr = "127.0.0.1:27313"
		w.Dirs, w.leader, w.origin = []string{dir}, addr, stored.origin
		w.Client.Addrs, w.Client.Token = []string{addr}, "only-for-recording-these-test-files"
		w.pass(time.Until(stored.ended.Wall.Add(time.Hour)))
		synctest.Wait()

		w.job("next", "")
		w.wantResults("stored", "next")
		got := w.results()[0]
		hasFailed := got.Outcome == wire.OutcomeFailed && got.Exit == 3 && got.Output == "disk full\n"
		if !hasFailed || got.Ago != time.Hour {
			t.Errorf("got %+v", got)
		}
	})
}

// The recorded job had a lock and a cooldown of two hours, and has succeeded while its server was down.
func TestAResultWithALockThatAReleaseStoredIsDelivered(t *testing.T) {
	for _, rec := range released.Newest(released.V0_11) {
		t.Run(rec.Name, func(t *testing.T) { deliverRecordedRelease(t, rec) })
	}
}

func deliverRecordedRelease(t *testing.T, rec released.Recording) {
	const name = "state/ticketing-results"
	dir := filepath.Join(released.Files(t, rec.Name, name), name)
	stored := onlyResultIn(t, dir, kindSent)
	if stored.token == 0 {
		t.Fatalf("got %+v", stored)
	}

	inWorld(t, func(t *testing.T, w *world) {
		const addr = "127.0.0.1:27350"
		w.Dirs, w.leader, w.held = []string{dir}, addr, stored.token
		w.Client.Addrs, w.Client.Token = []string{addr}, "only-for-recording-these-test-files"
		w.pass(time.Until(stored.ended.Wall.Add(time.Hour)))

		stop := w.SendReleases()
		defer stop()
		w.pass(longestQuickPause)
		w.wantResults("locked")
		if got := w.results()[0]; got.Outcome != wire.OutcomeSucceeded || got.Cooldown != time.Hour {
			t.Errorf("got %+v", got)
		}
	})
}
