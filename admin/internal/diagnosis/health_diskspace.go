package diagnosis

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/manual/explain"
	"github.com/ticketing-io/ticketing/internal/base/diskspace"
)

// lowSpaceWarnings returns a warning for each node that is low on disk space. An unreachable node keeps its last warning, so that
// an outage doesn't look like a fix.
func lowSpaceWarnings(nodes []nodeFacts) (warnings []apitypes.Notice) {
	for _, n := range nodes {
		if n.LowSpaceDir == "" {
			continue
		}
		who := "the server"
		if n.id != "" {
			who = "node " + n.id
		}
		warnings = append(warnings, apitypes.Notice{
			Name:    noticeName(causeDiskSpace, n.id),
			Topic:   explain.DiskSpace,
			Message: fmt.Sprintf("%s is low on disk space: %d MiB free in %s", who, n.LowSpaceMiB, n.LowSpaceDir),
			Hint: fmt.Sprintf("Enlarge the disk, or delete files outside the data directory, until %d MiB are free. "+
				"With less than %d MiB in its data directory, a server deletes its history files, and with a full disk it stops serving.",
				diskspace.Enough>>20, diskspace.Reserve>>20),
		})
	}
	// Each leader lists itself first, and another order would be sent as a new notification.
	slices.SortFunc(warnings, func(a, b apitypes.Notice) int { return cmp.Compare(a.Name, b.Name) })
	return warnings
}
