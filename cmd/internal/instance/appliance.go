package instance

import (
	"context"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
)

const (
	// applianceInterval is the time between two checks of an appliance's state.
	applianceInterval = 10 * time.Second
	// clockSyncTime is how long a clock may be unsynchronized without a warning, as it is after each boot.
	clockSyncTime = 5 * time.Minute
)

// applianceFaults are an appliance's part of the node's facts.
type applianceFaults struct {
	failedBuild         string
	clockUnsynchronized bool
}

// startApplianceChecks publishes the faults of an appliance. As with the disk space, stop doesn't wait for a hung disk.
func (i *Instance) startApplianceChecks() (stop func()) {
	if i.Appliance == nil {
		return func() {}
	}
	ctx, cancel := context.WithCancel(context.Background())
	go watchAppliance(ctx, i.Appliance.State, func(faults applianceFaults) {
		i.applianceFaults.Store(&faults)
		i.PublishFacts()
	})
	return cancel
}

// watchAppliance reports each change of the faults until the context ends.
func watchAppliance(ctx context.Context, state func() apitypes.ApplianceState, report func(applianceFaults)) {
	var last applianceFaults
	lastInSync := time.Now()
	for {
		s := state()
		if s.Clock != "unsynchronized" {
			lastInSync = time.Now()
		}
		next := applianceFaults{clockUnsynchronized: time.Since(lastInSync) >= clockSyncTime}
		if s.Update != nil && s.Update.State == apitypes.UpdateFellBack {
			next.failedBuild = s.Update.Build
		}
		if next != last {
			report(next)
			last = next
		}

		select {
		case <-time.After(applianceInterval):
		case <-ctx.Done():
			return
		}
	}
}
