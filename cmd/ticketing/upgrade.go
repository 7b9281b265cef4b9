package main

import "github.com/spf13/cobra"

const rollbackEnded = "A rollback to an older version is no longer possible."

// oldBackupsFail is about the programs that save only the snapshot formats that they know.
const oldBackupsFail = "Programs before 0.4.0 can't save the new backups: upgrade those that run \"ticketing snapshot save\"."

const saveNewBackup = "Save a new backup now: those from before 0.4.0 lack the identity of the cluster."

func newUpgrade(p *program) *cobra.Command {
	return group("upgrade", "Finish an upgrade", `An upgraded cluster or server keeps its feature level, and can be rolled back, until you finalize
the upgrade. "ticketing status" says when that is due, and what it enables.

`+remoteHelp, newUpgradeFinalize(p))
}

func newUpgradeFinalize(p *program) *cobra.Command {
	return changeCommand(p, &cobra.Command{
		Use:   "finalize",
		Short: "Enable the features of the new version, and end rollback",
		Long: `Raise the feature level to that of the running version. Older versions can no longer open the
data afterwards, and this cannot be undone. All members must run the new version and be reachable.
Locks stay held. Repeating the command is harmless.

` + oldBackupsFail,
		Example: "  ticketing upgrade finalize",
		Args:    exactArgs(),
	}, change{
		action: "finalize-upgrade",
		fields: func([]string) (fields, error) { return fields{}, nil },
		done:   "upgrade finalized: all features are enabled\n" + rollbackEnded + "\n" + oldBackupsFail + "\n" + saveNewBackup,
	})
}
