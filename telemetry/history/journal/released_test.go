package journal

import (
	"log/slog"
	"path/filepath"
	"slices"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/released"
	"github.com/ticketing-io/ticketing/telemetry/statefile"
)

func openRecorded(t *testing.T, rec released.Recording) *Journal {
	dir := filepath.Join(released.Files(t, rec.Name, "single/.journal"), "single")
	j, log := New(32*mib), slog.New(slog.NewTextHandler(t.Output(), nil))
	statefile.OpenTable(j, statefile.Spec{Name: "journal", Format: Format, Limit: mib}, dir, log).Close(t.Context())
	return j
}

func TestJournalsOfReleasesOpenWithEachKindOfRecord(t *testing.T) {
	for _, rec := range released.Newest(released.V0_7) {
		j := openRecorded(t, rec)
		var got []Record
		for _, r := range all(j, Filter{}) {
			got = append(got, Record{Kind: r.Kind, Key: r.Key, Source: r.Source, Errored: r.Errored, Outcome: r.Outcome, ExitCode: r.ExitCode})
		}
		for _, want := range []Record{
			{Kind: Released, Key: "errored", Source: "orders.py:42", Errored: true},
			{Kind: Released, Key: "failing", Outcome: "failed", ExitCode: 3},
			{Kind: Expired, Key: "outlived"},
			{Kind: StaleRenewal, Key: "outlived"},
			{Kind: StaleRelease, Key: "outlived"},
			{Kind: Forced, Key: "forced"},
		} {
			if !slices.Contains(got, want) {
				t.Errorf("%s: got %+v, want %+v", rec.Name, all(j, Filter{Key: want.Key}), want)
			}
		}

		var tries uint64
		for _, r := range all(j, Filter{Series: OfTries, Key: "errored"}) {
			tries += r.Count
		}
		if tries != 3 {
			t.Errorf("%s: got %d failed tries, want 3", rec.Name, tries)
		}
	}
}

func TestJournalsOfReleasesKeepWhatHoldersSaidOfLostLocks(t *testing.T) {
	for _, rec := range released.Newest(released.V0_8) {
		j := openRecorded(t, rec)
		wasRunning := func(r Record) bool { return r.Kind == Released && r.Has(GaveUp) && r.Has(StillRunning) }
		hadStopped := func(r Record) bool {
			return r.Kind == StaleRelease && r.Has(GaveUp) && !r.Has(StillRunning) && r.Waited > 3000
		}
		for key, matches := range map[string]func(Record) bool{"doubted": wasRunning, "dropped": hadStopped} {
			if got := all(j, Filter{Key: key}); !slices.ContainsFunc(got, matches) {
				t.Errorf("%s: got %+v", rec.Name, got)
			}
		}
	}
}

func TestJournalsOfReleasesKeepWhyALockWasLost(t *testing.T) {
	for _, rec := range released.Newest(released.V0_10) {
		hasReason := func(r Record) bool {
			reason, lasted := r.Loss()
			return reason != 0 && lasted == 31000
		}
		if got := all(openRecorded(t, rec), Filter{Key: "doubted"}); !slices.ContainsFunc(got, hasReason) {
			t.Errorf("%s: got %+v", rec.Name, got)
		}
	}
}
