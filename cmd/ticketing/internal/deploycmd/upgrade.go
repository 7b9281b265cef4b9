package deploycmd

import (
	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/admincli"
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
		Short: "Enable the features of the new version, and end rollback",
		Args:  cli.ExactArgs(),
	}, admincli.Change{
		Action: "finalize-upgrade",
		Fields: func([]string) (admincli.Fields, error) { return admincli.Fields{}, nil },
		Done:   "upgrade finalized: all features are enabled\n" + admincli.RollbackEnded + "\n" + oldBackupsFail + "\n" + saveNewBackup,
	})
}
