package history

import (
	"slices"
	"testing"
)

// The sentences in these tests are those that version 0.10.0 stores. Never change them.

func TestStoredEndsOfLeadershipsKeepTheirMeaning(t *testing.T) {
	for why, want := range map[string]TermEnd{
		"it was shut down": EndedByShutdown,
		"node is stopping": EndedByShutdown,
		"node is draining: restart it to serve again": EndedByDrain,
		"its disk was slow":                           EndedBySlowDisk,
		"it was no longer the leader":                 OtherEnd,
		"":                                            OtherEnd,
	} {
		if got := (Term{Why: why}).End(); got != want {
			t.Errorf("%q: got %d, want %d", why, got, want)
		}
	}
}

func TestStoredAbsencesKeepTheirMeaning(t *testing.T) {
	for text, want := range map[string]Absence{
		"unreachable from a": {Witness: "a"},
		"out of service: node is draining: restart it to serve again": {WasDrained: true},
		"out of service: disk is not responding":                      {},
	} {
		if got := (&Event{Text: text}).Absence(); got != want {
			t.Errorf("%q: got %+v, want %+v", text, got, want)
		}
	}
}

func TestAStoredDeadlockKeepsItsSteps(t *testing.T) {
	e := Event{Text: `deadlock: web-1 shop holds "a" and waits for "b", while cron holds "b" and waits for "c", ` +
		`while the cycle continues with 2 more`}
	if got, want := e.Cycle(), []CycleStep{{"web-1 shop", "a"}, {"cron", "b"}}; !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
