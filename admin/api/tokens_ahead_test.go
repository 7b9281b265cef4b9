package api

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
)

func TestTokensAheadOfTheClockAreShownUntilItCatchesUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		var before, during, after apitypes.Overview
		w.get("/overview", &before)
		w.node.state.TokenTime = time.Now().Add(9 * time.Hour)
		w.get("/overview", &during)

		h := during.Health
		if len(h.Advisories) != 1 || h.State != before.Health.State || len(h.Warnings) > 0 {
			t.Fatalf("got %+v", h)
		}
		for _, want := range []string{"9h0m0s ahead of the clock", "at 2000-01-01 09:00:00 UTC"} {
			if got := h.Advisories[0].Message; !strings.Contains(got, want) {
				t.Errorf("got %q, want %q in it", got, want)
			}
		}

		time.Sleep(9*time.Hour - time.Minute)
		w.get("/overview", &after)
		if got := after.Health.Advisories; got != nil {
			t.Errorf("at its end: got %+v", got)
		}
	})
}
