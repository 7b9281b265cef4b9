package lockscmd

import (
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/clientlib/clienthook"
)

// checkReserve checks the flag --for of acquire and renew.
func checkReserve(cmd *cobra.Command, d time.Duration) error {
	if cmd.Flags().Changed("for") && (d < time.Second || d > wire.MaxReserve) {
		return cli.UsageFault(cmd, fmt.Errorf("invalid --for %s: must be 1s to 7d", d))
	}
	return nil
}

// reserving returns the change to the configuration for the value of --for, which is 0 without that flag.
func reserving(d time.Duration) func(*client.Config) {
	return func(cfg *client.Config) {
		if d != 0 {
			clienthook.SetReserves(cfg)
		}
	}
}
