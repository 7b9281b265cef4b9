package backups

// A command tells the server that it has stored a snapshot, because only then does the backup count.
const (
	// WillConfirm is the Accept header with which a command announces that.
	WillConfirm = "application/octet-stream; confirm=stored"
	// ConfirmPath is the route for the confirmation, below /api/v1.
	ConfirmPath = "/snapshot/stored"
)

// StopExpectingAction is the admin action that declares that the daily backups were ended on purpose.
const StopExpectingAction = "stop-expecting-backups"

// The warning that daily backups have stopped.
const (
	// KindStopped is its kind.
	KindStopped = "backups_stopped"
	// StoppedText begins its message.
	StoppedText = "the daily backups have stopped"
)
