package admincli

import (
	"fmt"
	"slices"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
)

// NeededError says why the other voters depend on a member.
func NeededError(m *apitypes.Member) error {
	return fmt.Errorf("without node %s, the others may elect no leader: %s", m.ID, m.Needed)
}

// CheckNoneNeeded returns an error if the other voters depend on one member to reach each other. Right after a restart,
// the health doesn't show that yet.
func CheckNoneNeeded(members []apitypes.Member) error {
	i := slices.IndexFunc(members, func(m apitypes.Member) bool { return m.Needed != "" })
	if i < 0 {
		return nil
	}
	return cli.NewFault(exitcode.Degraded, NeededError(&members[i]), "No node should be restarted yet.", "Try again in a few seconds.")
}

// RollbackEnded follows the result of a command that has raised the feature level above lock.BaseLevel.
const RollbackEnded = "A rollback to an older version is no longer possible."
