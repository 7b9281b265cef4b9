package holds

import (
	"fmt"
	"testing"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history"
)

// addSeries adds n holds of 10 ms, one every step ms. The last ends at end.
func addSeries(s *Summary, pod, key int, n, step, end int64) {
	for i := range n {
		client := fmt.Sprintf("ingest-%d app[1]", pod)
		s.Add(&history.Event{Kind: events.Released, Key: fmt.Sprint("part-", key), Client: client, At: units.Micros(1000 * (end - i*step)), Held: 10})
	}
}

func TestAKeyThatWentQuietHasItsOwnBreak(t *testing.T) {
	s := NewSummary(apitypes.Span{From: 0, To: 1000}, nil)
	addSeries(s, 0, 1, 1, 0, 1000)
	addSeries(s, 0, 2, 8, 100, 900)
	addSeries(s, 0, 1, 1, 0, 100)
	row := s.Rows()[0]
	if k := row.Keys[1]; k.Holds.Key != "part-1" || k.Break != (apitypes.Span{From: 100, To: 990}) || k.Held != 20 {
		t.Errorf("the quiet key: got %+v", k)
	}
	if want := (Series{apitypes.Span{From: 190, To: 900}, "part-2", 8, "ingest-0 app"}); row.SoleKey != want {
		t.Errorf("the other key: got %v, want %v", row.SoleKey, want)
	}
}

func TestAKeyIsNotTheSoleOneWhileAnotherIsHeld(t *testing.T) {
	s := NewSummary(apitypes.Span{From: 0, To: 1000}, nil)
	addHold(s, 0, apitypes.Span{From: 550, To: 1000})
	addSeries(s, 0, 2, 8, 100, 900)
	addHold(s, 0, apitypes.Span{From: 0, To: 195})
	want := Series{apitypes.Span{From: 195, To: 500}, "part-2", 4, "ingest-0 app"}
	if got := s.Rows()[0].SoleKey; got != want {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestABurstIsOneClientsQuickSeriesOnOneKey(t *testing.T) {
	s := NewSummary(apitypes.Span{From: 0, To: 100_000}, nil)
	addSeries(s, 0, 1, 20, 2000, 100_000) // too slow
	addSeries(s, 0, 1, 20, 1, 50_000)     // simultaneous
	for i := range 20 {                   // taking turns
		addSeries(s, i%2, 1, 1, 0, int64(40_000-20*i))
	}
	for i := range int64(12) { // two bursts at once
		addSeries(s, 1, 2, 2, 20, 10_000-100*i)
		addSeries(s, 1, 3, 1, 0, 9950-100*i)
	}
	row := s.Rows()[0]
	largest := Series{apitypes.Span{From: 8870, To: 10_000}, "part-2", 24, "ingest-1 app"}
	if row.Bursts.Count != 2 || row.LargestBurst != largest {
		t.Errorf("got %d bursts, the largest %v", row.Bursts.Count, row.LargestBurst)
	}
	if a, b := row.Clients[0].InARow, row.Clients[1].InARow; a != 0 || b != 24 {
		t.Errorf("the clients: got %d and %d in a row", a, b)
	}
}

func TestALineNamesTheClientThatItIsMostlyAbout(t *testing.T) {
	s := NewSummary(apitypes.Span{From: 0, To: 100_000}, nil)
	addSeries(s, 0, 1, 10, 20, 90_000)
	addSeries(s, 1, 1, 50, 20, 50_000)
	addSeries(s, 0, 1, 10, 20, 10_000)
	if row := s.Rows()[0]; row.Holds.Client != "ingest-1 app" || row.LargestBurst.Client != "ingest-1 app" || row.Holds.Clients != 2 {
		t.Errorf("got %+v, and the largest burst %+v", row.Holds, row.LargestBurst)
	}
}

func TestSiblingKeysShareARow(t *testing.T) {
	keys := []string{"shop/york", "shop/leeds", "shop/hull", "fees/primary", "fees/table"}
	s := NewSummary(apitypes.Span{From: 0, To: 100}, map[string][]string{"app": keys})
	for _, key := range keys {
		s.Add(&history.Event{Kind: events.Released, Key: key, Client: "app"})
	}
	if rows := s.Rows(); len(rows) != 3 || rows[0].Pattern != "shop/*" || len(rows[0].Keys) != 3 {
		t.Errorf("got %d rows, first %q with %d keys", len(rows), rows[0].Pattern, len(rows[0].Keys))
	}
}

func TestARowSaysThatItHasTooManyKeys(t *testing.T) {
	s := NewSummary(apitypes.Span{From: 0, To: 100}, nil)
	for key := range maxFollowed + 1 {
		addSeries(s, 0, key, 1, 0, 100)
	}
	addSeries(s, 0, 77, 1, 0, 50)
	row := s.Rows()[0]
	if !row.HasMoreKeys || row.KeyCount != maxFollowed || len(row.Keys) != maxKeys || row.Keys[0].Holds.Key != "part-77" {
		t.Errorf("got %d of %d keys, first %q, more: %t", len(row.Keys), row.KeyCount, row.Keys[0].Holds.Key, row.HasMoreKeys)
	}
}

func TestALearnedPatternKeepsItsKeysInOneRow(t *testing.T) {
	s := NewSummary(apitypes.Span{From: 0, To: 100}, map[string][]string{"app": {"shop/*/till"}})
	for _, key := range []string{"shop/york/till", "shop/hull/till"} {
		s.Add(&history.Event{Kind: events.Released, Key: key, Client: "app"})
	}
	if rows := s.Rows(); len(rows) != 1 || rows[0].Pattern != "shop/*/till" {
		t.Errorf("got %d rows, first %q", len(rows), rows[0].Pattern)
	}
}

func TestARowHasItsLongestWaitAndEachLease(t *testing.T) {
	s := NewSummary(apitypes.Span{From: 0, To: 100}, nil)
	for i, waited := range []units.Millis{10, 30, 20} {
		s.Add(&history.Event{Kind: events.Released, Key: "k", Client: "app", At: 100_000, Waited: waited, Lease: units.Millis(int64(30+i) * 1000)})
	}
	row := s.Rows()[0]
	if want := (apitypes.Span{From: 70, To: 100}); row.Wait.Span != want {
		t.Errorf("the longest wait: got %v, want %v", row.Wait, want)
	}
	if len(row.Settings) != 4 {
		t.Errorf("got %d settings, want the slots and three leases", len(row.Settings))
	}
}
