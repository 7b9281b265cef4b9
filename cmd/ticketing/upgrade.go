package main

import "github.com/spf13/cobra"

const rollbackEnded = "A rollback to an older version is no longer possible."

// oldBackupsFail is about the programs that save only the snapshot formats that they know.
const oldBackupsFail = "Programs before 0.4.0 can't save the new backups: upgrade those that run \"ticketing snapshot save\"."

const saveNewBackup = "Save a new backup now: those from before 0.4.0 lack the identity of the cluster."

func newUpgrade(p *program) *cobra.Command {
	return group("upgrade", "Finish an upgrade", newUpgradeFinalize(p))
}

func newUpgradeFinalize(p *program) *cobra.Command {
	return changeCommand(p, &cobra.Command{
		Use:   "finalize",
		Short: "Enable the features of the new version, and end rollback",
		Args:  exactArgs(),
	}, change{
		action: "finalize-upgrade",
		fields: func([]string) (fields, error) { return fields{}, nil },
		done:   "upgrade finalized: all features are enabled\n" + rollbackEnded + "\n" + oldBackupsFail + "\n" + saveNewBackup,
	})
}
