package instance

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/admin/api"
)

func TestAFallbackIsReportedAtOnceAndAClockOnlyAfterItHadTimeToSynchronize(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		state := func() api.ApplianceState {
			if time.Since(start) < time.Hour {
				return api.ApplianceState{Clock: "unsynchronized", Update: &api.UpdateProgress{State: api.UpdateFellBack, Build: "2"}}
			}
			return api.ApplianceState{Clock: "synchronized", Update: &api.UpdateProgress{State: api.UpdateWaiting, Build: "3"}}
		}
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Hour)
		defer cancel()
		var got []string
		watchAppliance(ctx, state, func(f applianceFaults) { got = append(got, fmt.Sprint(time.Since(start), f)) })
		if want := []string{"0s {2 false}", "5m0s {2 true}", "1h0m0s { false}"}; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}
