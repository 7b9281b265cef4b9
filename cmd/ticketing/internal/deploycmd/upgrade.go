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

// oldBackupsFail is about the programs that save only the snapshot formats that they know.
const oldBackupsFail = "Programs before 0.4.0 can't save the new backups: upgrade those that run \"ticketing snapshot save\"."

const saveNewBackup = "Save a new backup now: those from before 0.4.0 lack the identity of the cluster."

func newUpgrade(p *cli.Program) *cobra.Command {
	return cli.Group("upgrade", "Finish an upgrade", newUpgradeFinalize(p))
}

func newUpgradeFinalize(p *cli.Program) *cobra.Command {
	return admincli.ChangeCommand(p, &cobra.Command{
		Use:   "finalize",
		Short: "Turn on the new version's features, which rules out a rollback",
		Args:  cli.ExactArgs(),
	}, admincli.Change{
		Action: "finalize-upgrade",
		Fields: func([]string) (admincli.Fields, error) { return admincli.Fields{}, nil },
		Before: checkLeaderIsUpgraded,
		Done:   "upgrade finalized: all features are enabled\n" + admincli.RollbackEnded + "\n" + oldBackupsFail + "\n" + saveNewBackup,
	})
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
