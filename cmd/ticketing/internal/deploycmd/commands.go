// Package deploycmd has the commands that create and change a cluster: generate, apply, members, drain, upgrade and
// appliance. The package rollout below it plans and runs apply.
package deploycmd

import (
	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
)

// Commands returns the commands of this group.
func Commands(p *cli.Program) []*cobra.Command {
	return []*cobra.Command{newGenerate(p), newApply(p), newMembers(p), newDrain(p), newUpgrade(p), newAppliance(p), newApplianceService(p)}
}
