package api

import (
	"maps"
	"testing"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/wire"
)

func TestAdmissionShowsEachKindOfRequestInFlight(t *testing.T) {
	var got admissionForm
	newWorld(t).get("/admission", &got)
	want := map[string]apitypes.Lane{
		"acquires": {Limit: wire.MaxAcquiresInFlight},
		"releases": {Limit: wire.MaxReleasesInFlight},
		"renewals": {Limit: wire.MaxRenewalsInFlight},
	}
	if !maps.Equal(got.Lanes, want) {
		t.Errorf("got %v, want %v", got.Lanes, want)
	}
}
