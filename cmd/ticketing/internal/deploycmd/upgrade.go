package deploycmd

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/admincli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
)

func newUpgrade(p *cli.Program) *cobra.Command {
	return cli.Group("upgrade", "Finish an upgrade", newUpgradeFinalize(p))
}

func newUpgradeFinalize(p *cli.Program) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "finalize",
		Short: "Turn on the features that need a new data format",
		Args:  cli.ExactArgs(),
	}
	reason := admincli.ReasonFlag(cmd)
	return admincli.Command(p, cmd, func(ctx context.Context, c *admincli.Call) error {
		return finalize(ctx, c, reason())
	})
}

// finalize raises the feature level, unless a serving leader says that it is the newest.
func finalize(ctx context.Context, c *admincli.Call, reason string) error {
	var overview apitypes.Overview
	if err := c.Get(ctx, "/overview", nil, &overview); err != nil {
		return err
	}
	upgrade := overview.Upgrade
	if upgrade == nil && overview.Node.Serving {
		return c.Show(map[string]any{"done": true}, "nothing to do: all features are already enabled")
	}

	change := admincli.Change{
		Action: "finalize-upgrade",
		Fields: func([]string) (admincli.Fields, error) { return admincli.Fields{}, nil },
		Before: checkLeaderIsUpgraded,
		Done:   "upgrade finalized: all features are enabled",
	}
	if upgrade != nil {
		change.Done += "\n" + admincli.RollbackEnded
	}
	return change.Request(ctx, c, reason)
}

// checkLeaderIsUpgraded refuses under a leader that is older than another member. Such a leader knows no level above its own,
// so it would report success and change nothing. A newer leader asks the members itself.
func checkLeaderIsUpgraded(ctx context.Context, c *admincli.Call, _ string) error {
	var cluster apitypes.Cluster
	err := c.Get(ctx, "/cluster", nil, &cluster)
	if err != nil {
		return err
	}

	var ofLeader, highest uint32
	for _, m := range cluster.Members {
		highest = max(highest, m.Level)
		if m.ID == cluster.Leader {
			ofLeader = m.Level
		}
	}
	isLeaderBehind := ofLeader != 0 && ofLeader < highest
	if !isLeaderBehind {
		return nil
	}
	err = fmt.Errorf("the leader %q supports only feature level %d, but another node supports %d", cluster.Leader, ofLeader, highest)
	return cli.NewFault(exitcode.Refused, err, "Nothing was changed.", "Upgrade the remaining nodes, and then run the command again.")
}
