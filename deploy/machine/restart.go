package machine

import (
	"errors"
	"os"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/deploy/nodeconfig"
)

// These files are in the server's runtime directory, so a request can't survive a boot and cause a second one.
const (
	restartRequest = "/run/ticketing/restart"        // starts appliance-restart.service
	restartFailure = "/run/ticketing/restart-failed" // that service moves the request here when it gives up
)

// The values of api.ApplianceState.Restart.
const (
	restartWaiting = "waiting"
	restartFailed  = "failed"
)

var errRestarting = errors.New("the appliance is about to restart: upload the update again afterward")

// RestartInTurn asks root to run "ticketing drain --in-turn", and then to restart the machine.
func (*Machine) RestartInTurn() error {
	update := LastUpdate()
	if update != nil && update.State == apitypes.UpdateInstalling {
		return nodeconfig.Rejected("the appliance is installing an update, and will then restart by itself")
	}
	if err := os.WriteFile(path(restartRequest), nil, 0o600); err != nil {
		return nodeconfig.Rejected("cannot request the restart: " + err.Error())
	}
	return nil
}

// restartState returns "" unless a restart was requested.
func restartState() string {
	if _, err := os.Stat(path(restartRequest)); err == nil {
		return restartWaiting
	}
	if _, err := os.Stat(path(restartFailure)); err == nil {
		return restartFailed
	}
	return ""
}
