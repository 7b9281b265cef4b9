// Package exitcode defines the exit codes of all commands, and their descriptions for the help. It imports nothing, because a
// helper process of "ticketing run" (the guard in package supervisor) uses it before most of the program is initialized.
package exitcode

// Exit codes of all commands except run. Only commands that acquire, renew or release locks return 3,
// 4 and 6. Only commands that manage a server return 7 and 8.
const (
	OK            = 0
	Error         = 1
	Usage         = 2
	Timeout       = 3
	Busy          = 4
	Indeterminate = 5
	NotCurrent    = 6
	Refused       = 7
	Degraded      = 8
)

// Exit codes of run itself. All others are those of the command that it runs. Few programs use
// 120 to 125, and shells use the codes from 126.
const (
	RunHeld        = 120
	RunUnavailable = 121
	RunTooLong     = 122
	RunLost        = 123 // the lock was lost
	RunError       = 124 // also if it is unknown how the command ended
	RunNotStarted  = 125 // the command could not be started
)

// Meaning is an exit code with its description in the help.
type Meaning struct {
	Code string
	Text string
}

// OfOthers are the exit codes of the commands that have no table of their own.
var OfOthers = []Meaning{
	{"0", "success"},
	{"1", "error, or a failed check; no lock was acquired, renewed or released"},
	{"2", "usage error: the command line is invalid; nothing was done"},
	{"3", "timeout: another client held the lock for the entire wait; the lock was not acquired"},
	{"4", "busy: the server has reached a limit, is shutting down, or is waiting for old locks to expire after a restore or data loss; " +
		"the lock was not acquired"},
	{"5", "indeterminate: the result is unknown; the request may have succeeded"},
	{"6", "not current: the lock was already released, or its lease has expired"},
	{"128+n", "interrupted by signal n; nothing was acquired"},
}

// OfRun are the exit codes of run.
var OfRun = []Meaning{
	{"0-255", "the exit code of your job's command, or 128+n if signal n killed that command"},
	{"120", "held: the lock didn't become free in time, or the job is paused; the command was not started"},
	{"121", "unavailable: no server could grant the lock in time; the command was not started"},
	{"122", "stopped: the command or its child processes ran too long, or an admin asked it to stop"},
	{"123", "lost: the lock was lost while the command ran, and the command was stopped"},
	{"124", "error: invalid usage, rejected client token, or another error; the command was not started"},
	{"125", "not executable: the command could not be started"},
	{"128+n", "interrupted by signal n while waiting for the lock; the command was not started"},
}

// OfAdmin are the exit codes of the commands that manage a server or a cluster.
var OfAdmin = []Meaning{
	{"0", "success"},
	{"1", `error, such as an unreachable server or no leader; nothing was changed. For "ticketing status", it means that no locks can be granted`},
	{"2", "usage error: the command line is invalid; nothing was done"},
	{"5", "indeterminate: the result is unknown; the change may have been made, or may still be made"},
	{"7", "rejected: the server does not allow the change, for the reason printed; nothing was changed"},
	{"8", `needs attention: "ticketing status" found a problem although locks are being granted, ` +
		`"ticketing locks stop" couldn't confirm that the work ended, "ticketing locks release-all" left reservations, ` +
		`or "ticketing jobs" changed only some of the selected jobs`},
	{"128+n", "interrupted by signal n; nothing was changed"},
}

// OfSupport are the exit codes of support.
var OfSupport = []Meaning{
	{"0", "the archive was written, even if something is missing"},
	{"1", "the archive could not be written"},
	{"2", "usage error: the command line is invalid; nothing was done"},
	{"128+n", "interrupted by signal n; no archive was written"},
}

// OfApply are the exit codes of apply.
var OfApply = []Meaning{
	{"0", "all nodes are up to date; with --dry-run, the change can be applied"},
	{"1", "error, such as an invalid bundle or no reachable node; nothing was changed"},
	{"2", "usage error: the command line is invalid; nothing was done"},
	{"7", "refused, for the reason printed; nothing was changed"},
	{"8", "incomplete: a node is out of date or unreachable, or a step failed; follow the printed advice and apply again"},
	{"128+n", "interrupted by signal n; apply again to continue"},
}
