package units

import (
	"encoding/json"
	"slices"
	"testing"
)

func TestOnlyHalfOpenSpansExcludeTheirEnd(t *testing.T) {
	s, next := Span{10, 20}, Span{20, 30}
	if !s.Has(10) || !s.Has(20) || s.Has(21) || !s.Overlaps(next) || !next.Overlaps(s) || s.Overlaps(Span{21, 30}) {
		t.Error("both ends must count")
	}
	if !s.HasHalfOpen(10) || s.HasHalfOpen(20) {
		t.Error("only the start must count")
	}
	if s.OverlapsHalfOpen(next) || next.OverlapsHalfOpen(s) || !s.OverlapsHalfOpen(Span{19, 30}) {
		t.Error("half-open spans must overlap only if they do more than touch")
	}
}

func TestUnited(t *testing.T) {
	spans := []MicroSpan{{32, 40}, {10, 20}, {12, 15}, {20, 30}}
	for pause, want := range map[Micros][]MicroSpan{0: {{10, 30}, {32, 40}}, 2: {{10, 40}}} {
		if got := United(spans, pause); !slices.Equal(got, want) {
			t.Errorf("pause %d: got %v, want %v", pause, got, want)
		}
	}
}

func TestASpanKeepsItsStoredForm(t *testing.T) {
	if got, err := json.Marshal(Span{1, 2}); string(got) != `{"from":1,"to":2}` {
		t.Errorf("got %s, %v", got, err)
	}
}
