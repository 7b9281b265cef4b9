package deploycmd

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/admincli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
)

// updatePoll is the time between two checks of an appliance that is being updated.
const updatePoll = 2 * time.Second

// awaitBuild waits until the appliance runs the build that it has just accepted. It returns an error if the update fails or falls
// back, or after the timeout.
func awaitBuild(ctx context.Context, c *admincli.Call, build string, timeout time.Duration) error {
	waiting, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for last := ""; ; {
		err := checkBuild(waiting, c, build)
		_, failed := errors.AsType[*cli.Fault](err)
		if err == nil || failed {
			return err
		}
		isNews := waiting.Err() == nil && err.Error() != last
		if isNews {
			last = err.Error()
			fmt.Fprintf(c.Cmd.ErrOrStderr(), "waiting: %s\n", cli.Indented(cli.Printable(last)))
		}

		select {
		case <-time.After(updatePoll):
		case <-waiting.Done():
			if ctx.Err() != nil {
				return ctx.Err()
			}
			return cli.NewFault(exitcode.Indeterminate, fmt.Errorf("build %s is not running after %s", build, timeout),
				"The update may still take effect.", "Check the appliance's screen, or the console's Cluster page.")
		}
	}
}

// checkBuild returns nil if the appliance runs a build, and a *cli.Fault if the update has failed. Other errors are reasons to wait.
func checkBuild(ctx context.Context, c *admincli.Call, build string) error {
	var node struct{ ID string }
	if err := c.Get(ctx, "/node", nil, &node); err != nil {
		return err
	}
	var list struct {
		Appliances []struct {
			ID, Build string
			Update    apitypes.UpdateProgress
		}
	}
	if err := c.Get(ctx, "/appliances", admincli.LocalQuery, &list); err != nil {
		return err
	}
	for _, a := range list.Appliances {
		if a.ID == node.ID {
			return checkProgress(build, a.Build, a.Update)
		}
	}
	return errors.New("the appliance has not reported its build")
}

// checkProgress is checkBuild for an appliance that has reported its running build and its last update.
func checkProgress(build, running string, update apitypes.UpdateProgress) error {
	if running == build {
		return nil
	}
	switch update.State {
	case apitypes.UpdateInstalling:
		return errors.New("the appliance is installing the update")
	case apitypes.UpdateWaiting:
		return errors.New("the update is installed, and the appliance restarts when all other nodes are healthy")
	case apitypes.UpdateFailed:
		return updateFault(fmt.Errorf("the update could not be installed: %s", cli.Printable(update.Error)), running)
	}
	return updateFault(fmt.Errorf("build %s did not start", build), running)
}

func updateFault(err error, running string) error {
	return cli.NewFault(exitcode.Error, err, "The appliance runs "+cli.Printable(running)+".",
		`Find the cause before you update other nodes. "ticketing support" collects the logs.`)
}
