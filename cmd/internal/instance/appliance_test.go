package instance

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
)

func TestAFallbackIsReportedAtOnceAndAClockOnlyAfterItHadTimeToSynchronize(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		state := func() apitypes.ApplianceState {
			if time.Since(start) < time.Hour {
				return apitypes.ApplianceState{Clock: "unsynchronized", Update: &apitypes.UpdateProgress{State: apitypes.UpdateFellBack, Build: "2"}}
			}
			return apitypes.ApplianceState{Clock: "synchronized", Update: &apitypes.UpdateProgress{State: apitypes.UpdateWaiting, Build: "3"}}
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
