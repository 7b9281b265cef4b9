package journal

import (
	"log/slog"
	"path/filepath"
	"slices"
	"testing"

	"github.com/ticketing-io/ticketing/internal/base/statefile"
	"github.com/ticketing-io/ticketing/internal/test/released"
)

func TestJournalsOfReleasesOpenWithEachKindOfRecord(t *testing.T) {
	for _, rec := range released.Newest(released.V0_7) {
		dir := filepath.Join(released.Files(t, rec.Name, "single/.journal"), "single")
		j, log := New(32*mib), slog.New(slog.NewTextHandler(t.Output(), nil))
		statefile.OpenTable(j, statefile.Spec{Name: "journal", Format: Format, Limit: mib}, dir, log).Close(t.Context())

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
