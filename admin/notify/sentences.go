package notify

import "strings"

// A ledger has only the text of an open report, in its file and in the copies between nodes. This file alone reads
// that text. Never reword these parts of it: the ledgers of every release have them.
const (
	emptyStartSummary = "has started without records, and the cluster may have lost its data"
	backupsStopped    = "the daily backups have stopped" // package diagnosis writes it
)

// isEmptyStart reports whether the report of an outage is that of emptyStartText.
func isEmptyStart(report *event) bool { return strings.Contains(report.Text, emptyStartSummary) }

// warnsOfBackups reports whether a report of health includes a notice of the kind backups.KindStopped.
func warnsOfBackups(report *event) bool { return strings.Contains(report.Text, backupsStopped) }
