package main

import (
	"context"
	"encoding/json"
	"net/url"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/admin/api"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/adminclient"
	"github.com/ticketing-io/ticketing/internal/input"
)

func newAppliance(p *program) *cobra.Command {
	return group("appliance", "Update appliances", `Manage machines that run the appliance's disk image.

`+remoteHelp, newApplianceUpdate(p))
}

func newApplianceUpdate(p *program) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "update FILE",
		Short: "Update an appliance and restart it",
		Long: `Update an appliance to a newer version. FILE is the update file from "make appliance". The appliance
verifies its signature, installs it next to the running version and restarts. If the new version
doesn't start, the appliance returns to the old one after three attempts.

Only the node that the flags name is updated. Before it restarts, it waits until all other members
are healthy. So you can send the update to all nodes of a cluster at once.`,
		Example: "  ticketing appliance update ticketing-0.2.0-appliance.update --admin https://n1.example:5280 --credential-file admin-token --ca ca.pem",
		Args:    exactArgs("FILE"),
	}
	reason := reasonFlag(cmd)
	return remoteCommand(p, cmd, func(ctx context.Context, c *call) error {
		if err := c.KeepNamedServer(); err != nil {
			return usageFault(cmd, err)
		}
		data, err := input.ReadBytes(c.args[0], api.MaxUpdate)
		if err != nil {
			return &fault{exitError, err, advice{"Nothing was updated.", "Check the name of the file."}}
		}
		err = c.Ask(ctx, &adminclient.Request{
			Path: "/actions/install-update", Query: url.Values{"reason": {reason()}}, Body: data, Kind: "application/octet-stream", Change: true, Timeout: api.UpdateTime + adminclient.RequestTimeout,
		}, adminclient.Decode(new(json.RawMessage)))
		if err != nil {
			return err
		}
		return c.show(map[string]any{"done": true}, "accepted: the appliance installs the update and restarts")
	})
}
