package holds

import (
	"fmt"
	"testing"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history"
)

func addHold(s *Summary, pod int, held apitypes.Span) {
	client := fmt.Sprintf("ingest-%d app[1]", pod)
	s.Add(&history.Event{Kind: events.Released, Key: "part-1", Client: client, At: held.To.Micros(), Held: held.Length()})
}

func TestEachClientHasItsOwnTimesAndSimultaneousHolds(t *testing.T) {
	s := NewSummary(apitypes.Span{From: 0, To: 100}, nil)
	addHold(s, 0, apitypes.Span{From: 0, To: 90})
	addHold(s, 0, apitypes.Span{From: 40, To: 80})
	addHold(s, 0, apitypes.Span{From: 45, To: 70})
	addHold(s, 1, apitypes.Span{From: 20, To: 30})
	addHold(s, 1, apitypes.Span{From: 10, To: 20})
	addHold(s, 0, apitypes.Span{From: 5, To: 15})

	clients := s.Rows()[0].Clients
	if c := clients[0]; c.MostAtOnce != 3 || c.Peak != (apitypes.Span{From: 45, To: 70}) {
		t.Errorf("overlapping holds: got %d at once in %v", c.MostAtOnce, c.Peak)
	}
	if c := clients[1]; c.MostAtOnce != 1 || c.Holds.Span != (apitypes.Span{From: 10, To: 30}) {
		t.Errorf("consecutive holds: got %d at once, from first to last %v", c.MostAtOnce, c.Holds.Span)
	}
}

func TestARowLimitsItsClientsAndLongestHolds(t *testing.T) {
	s := NewSummary(apitypes.Span{From: 0, To: 100}, nil)
	for pod := range 50 {
		addHold(s, pod, apitypes.Span{From: units.Millis(7 * pod % 50), To: 100})
	}
	row := s.Rows()[0]
	if row.Holds.Clients != 50 || len(row.Clients) != maxClients || len(row.Longest) != maxLongest {
		t.Fatalf("got %d of %d clients, and %d holds", len(row.Clients), row.Holds.Clients, len(row.Longest))
	}
	for i, h := range row.Longest {
		if h.From != units.Millis(i) {
			t.Errorf("place %d: got %v", i, h.Span)
		}
	}
}

func TestAClientsPeakIsItsLongestTimeWithTheMostHolds(t *testing.T) {
	s := NewSummary(apitypes.Span{From: 0, To: 100}, nil)
	for _, held := range []apitypes.Span{
		{From: 90, To: 95}, {From: 90, To: 95}, {From: 70, To: 80}, {From: 70, To: 80},
		{From: 60, To: 62}, {From: 60, To: 62}, {From: 0, To: 50},
	} {
		addHold(s, 0, held)
	}
	if c := s.Rows()[0].Clients[0]; c.MostAtOnce != 2 || c.Peak != (apitypes.Span{From: 70, To: 80}) {
		t.Errorf("got %d at once in %v", c.MostAtOnce, c.Peak)
	}
}

func TestARowKeepsItsTwoLongestBreaks(t *testing.T) {
	s := NewSummary(apitypes.Span{From: 0, To: 100}, nil)
	for _, held := range []apitypes.Span{
		{From: 90, To: 95}, {From: 70, To: 80}, {From: 20, To: 30}, {From: 10, To: 15},
	} {
		addHold(s, 0, held)
	}
	if row := s.Rows()[0]; row.Break != (apitypes.Span{From: 30, To: 70}) || row.Usual != 10 {
		t.Errorf("got %v and %d ms", row.Break, row.Usual)
	}
}
