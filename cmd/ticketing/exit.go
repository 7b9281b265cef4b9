package main

import (
	"errors"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/job"
	"github.com/ticketing-io/ticketing/internal/certs"
	"github.com/ticketing-io/ticketing/internal/follow"
)

// Exit codes of all commands except run. Only commands that acquire, renew or release locks return 3,
// 4 and 6. Only commands that manage a server return 7 and 8.
const (
	exitOK            = 0
	exitError         = 1
	exitUsage         = 2
	exitTimeout       = 3
	exitBusy          = 4
	exitIndeterminate = 5
	exitNotCurrent    = 6
	exitRefused       = 7
	exitDegraded      = 8
)

// Exit codes of run itself. All others are those of the command that it runs. Few programs use
// 120 to 125, and shells use the codes from 126.
const (
	runHeld        = 120
	runUnavailable = 121
	runTooLong     = 122
	runLost        = job.ExitLost
	runError       = job.ExitUnknown
	runNotStarted  = job.ExitNotStarted
)

// exitCode is an exit code with its description in the help.
type exitCode struct {
	code string
	text string
}

var exitCodes = []exitCode{
	{"0", "success"},
	{"1", "error, or a failed check; no lock was acquired, renewed or released"},
	{"2", "usage error: the command line is invalid; nothing was done"},
	{"3", "timeout: another holder kept the lock for the entire wait; not acquired"},
	{"4", "busy: the server is at a limit, stopping, or in its grace period; not acquired"},
	{"5", "indeterminate: the result is unknown; the request may have succeeded"},
	{"6", "not current: the lock was already released, or its lease has expired"},
	{"128+n", "interrupted by signal n; nothing was acquired"},
}

var runExitCodes = []exitCode{
	{"0-255", "the exit code of the command; 128+n if signal n killed it"},
	{"120", "held: the lock was not free for the entire wait or period, or the job is paused; the command was not started"},
	{"121", "unavailable: no server could grant the lock in time; the command was not started"},
	{"122", "stopped: the command ran longer than --timeout, or an admin asked it to stop"},
	{"123", "lost: the lock was lost while the command ran, and the command was stopped"},
	{"124", "error: invalid usage, rejected client token, or another error; the command was not started"},
	{"125", "not executable: the command could not be started"},
	{"128+n", "interrupted by signal n while waiting for the lock; the command was not started"},
}

// adminExitCodes are the exit codes of the commands that manage a server or a cluster.
var adminExitCodes = []exitCode{
	{"0", "success"},
	{"1", "error, such as no reachable server or no leader; nothing was changed. status: no locks are granted"},
	{"2", "usage error: the command line is invalid; nothing was done"},
	{"5", "indeterminate: the result is unknown; the change may have been made, or may still be made"},
	{"7", "rejected: the server does not allow the change, for the reason printed; nothing was changed"},
	{"8", "status: locks are granted, but something needs attention. locks stop: the work may continue. jobs: partly done"},
	{"128+n", "interrupted by signal n; nothing was changed"},
}

var supportExitCodes = []exitCode{
	{"0", "the archive was written, even if something is missing"},
	{"1", "the archive could not be written"},
	{"2", "usage error: the command line is invalid; nothing was done"},
	{"128+n", "interrupted by signal n; no archive was written"},
}

// advice explains an error to the user: what it means, and what to do about it.
type advice struct{ means, todo string }

// outcome has the exit codes and messages for one of the client library's errors.
type outcome struct {
	err     error
	kind    string // its name in the results of bench
	exit    int
	run     int // exit code of run
	acquire advice
	release advice
}

// outcomes is searched from the top, because an error may match several rows. The first match is
// what the user needs to know. So an unknown result comes before its cause, and an unreachable
// server before the timeout that it led to.
var outcomes = []outcome{
	{client.ErrIndeterminate, "indeterminate", exitIndeterminate, runUnavailable,
		advice{"The lock may have been granted. If so, it stays held until its lease expires.", "Don't start the work that the lock protects. Try again."},
		advice{"The lock may or may not have been released.", "Try again. This is safe: a release applies only to the grant with this token."}},
	{client.ErrAuthFailed, "auth_refused", exitError, runError,
		advice{"The server rejected the client token. Nothing was acquired.", tokenTodo},
		advice{"The server rejected the client token. Nothing was released.", tokenTodo}},
	{client.ErrNotConnected, "not_connected", exitError, runUnavailable,
		advice{"No server is reachable. Nothing was acquired.", unreachableTodo},
		advice{"No server is reachable. The lock was not released; it is free when its lease expires.", unreachableTodo}},
	{client.ErrBusy, "busy", exitBusy, runUnavailable,
		advice{"The server is at a limit, stopping, or in its grace period after a restore. Nothing was acquired.", "Try again in a few seconds."},
		advice{"The server is at a limit or stopping. Nothing was released.", "Try again in a few seconds."}},
	{client.ErrClientCapacity, "client_capacity", exitError, runError,
		advice{"This process has too many requests in flight. Nothing was acquired.", "Send fewer requests at once."},
		advice{"This process has too many requests in flight. Nothing was released.", "Send fewer requests at once."}},
	{client.ErrPeriodOver, "period_over", exitTimeout, runHeld,
		advice{"The command was not started. Another run may still be working.", "To see the runs: ticketing jobs KEY. If they take too long, limit them with --timeout."},
		advice{}},
	{client.ErrDone, "done", exitTimeout, runHeld,
		advice{"Nothing was acquired.", "To run the job again in this period, add --again."},
		advice{}},
	{client.ErrPaused, "paused", exitTimeout, runHeld,
		advice{"Nothing was acquired.", "To end the pause: ticketing jobs resume KEY"},
		advice{}},
	{client.ErrStopped, "stopped", exitError, runTooLong,
		advice{"The command was not started.", "Ask the admin before you start it again."},
		advice{}},
	{client.ErrNotRecorded, "not_recorded", exitError, runError,
		advice{"The command succeeded, but the job may run again or count as overdue.", "To see what was recorded: ticketing jobs KEY"},
		advice{}},
	{client.ErrInterrupted, "interrupted", exitError, runError,
		advice{"The work may be incomplete.", "Start the job again, unless another machine has taken over."},
		advice{}},
	{client.ErrSchedule, "schedule", exitUsage, runError,
		advice{"The command was not started.", "Check --schedule and the time zone."},
		advice{}},
	{client.ErrZone, "zone", exitError, runError,
		advice{"The command was not started.", "Use the same time zone on all machines of a job. --zone sets it by name."},
		advice{}},
	{client.ErrClock, "clock", exitError, runError,
		advice{"The command was not started.", "Compare the clocks of the servers and of all machines that run the job."},
		advice{}},
	{client.ErrJobsFull, "jobs_full", exitError, runError,
		advice{"The command was not started.", "To see the records: ticketing jobs. A job's key should not contain a date."},
		advice{}},
	{client.ErrDenied, "denied", exitError, runError,
		advice{"Nothing was acquired.", "Check the key and the client token."},
		advice{"Nothing was released.", "Check the key and the client token."}},
	{client.ErrOverQuota, "over_quota", exitBusy, runUnavailable,
		advice{"Nothing was acquired.", "Try again later. To see who uses the quota: ticketing locks usage"},
		advice{}},
	{client.ErrCutOff, "cut_off", exitError, runUnavailable,
		advice{"No server confirmed who holds the key.", "Try again."},
		advice{}},
	{client.ErrInvalidOptions, "invalid_options", exitUsage, runError,
		advice{"Nothing was acquired.", "Check the flags."},
		advice{"Nothing was released.", "Check the flags."}},
	{client.ErrHeld, "timeout", exitTimeout, runHeld,
		advice{"The key was held or cooling down for the entire wait. Nothing was acquired.", "Try again, or wait longer with --wait. To see the holder or the cooldown: ticketing locks show KEY"},
		advice{}},
	{client.ErrNested, "nested", exitError, runError,
		advice{"The caller holds the lock already, and would wait for itself.", "Use different keys."},
		advice{}},
	{client.ErrTimeout, "other_timeout", exitTimeout, runUnavailable,
		advice{"Nothing was acquired, and it is unknown whether another client does the work.", "Try again, or wait longer with --wait."},
		advice{"The release could not be sent in time. The lock is free when its lease expires.", "Try again."}},
	{client.ErrDataLost, "data_lost", exitNotCurrent, runLost,
		advice{"The lock is lost, because the server has lost its data. Another holder may have it now.", dataLostTodo},
		advice{"The lock was lost before this release, because the server has lost its data. Another holder may have it now.", "Check the work that was done under this lock. " + dataLostTodo}},
	{client.ErrLost, "lost", exitNotCurrent, runLost,
		advice{"The lock was lost. Another holder may have it now.", "Acquire it again, and check the work that was done."},
		advice{}},
	{client.ErrNotCurrent, "not_current", exitNotCurrent, runLost,
		advice{"The lock is no longer held.", "Acquire it again."},
		advice{"The lock was already released, or its lease has expired. Another holder may have it now.", "There is nothing to release. Check the work that was done under this lock."}},
	{client.ErrInsufficientLease, "insufficient_lease", exitError, runError,
		advice{"Too little of the lease was left when the lock was granted, so it was released again.", "Use a longer --lease: after a wait, up to 1s of it may already have passed."},
		advice{}},
	{client.ErrInvalidKey, "invalid_key", exitUsage, runError,
		advice{"A key must be 1 to 128 bytes of UTF-8, without spaces or line breaks.", "Use a valid key."},
		advice{"A key must be 1 to 128 bytes of UTF-8, without spaces or line breaks.", "Use the key that was acquired."}},
	{client.ErrUnsupported, "unsupported", exitError, runError,
		advice{"Nothing was acquired.", "Until then, leave out the flag that needs it. A --cooldown of at most 250s works with every server."},
		advice{"Nothing was released.", `Until the servers are upgraded, release without --cooldown, or keep the lock with "ticketing renew".`}},
	{client.ErrNoCooldown, "no_cooldown", exitError, runError,
		advice{"The work succeeded, but the lock may become free before the cooldown is over.", "Check that no other machine repeats the work."},
		advice{}},
	{client.ErrUnsupportedDuration, "unsupported_duration", exitUsage, runError,
		advice{"A wait must be 0s to 255s, a lease 1s to 250s. Nothing was acquired.", "Use durations in these ranges."},
		advice{"A lease must be 1s to 250s.", "Use a duration in this range."}},
	{client.ErrConfig, "config", exitUsage, runError,
		advice{"No request was sent.", "Check the flags, and the files that they name."},
		advice{"No request was sent.", "Check the flags, and the files that they name."}},
	{client.ErrProtocol, "protocol", exitError, runError,
		advice{"The server sent an invalid response. Nothing was acquired.", "Check --addr and --tls, and that the versions of client and server are compatible."},
		advice{"The server sent an invalid response. Nothing was released.", "Check --addr and --tls, and that the versions of client and server are compatible."}},
	{client.ErrCancelled, "cancelled", exitError, runError,
		advice{"Nothing was acquired.", "Try again."},
		advice{"Nothing was released.", "Try again."}},
	{client.ErrClosed, "closed", exitError, runError,
		advice{"Nothing was acquired.", "Try again."},
		advice{"Nothing was released.", "Try again."}},
}

// unreachableTodo is the advice if no server is reachable. adviseOnSource replaces it if no address was given.
const (
	unreachableTodo  = "Check --addr, --tls and --ca. " + serverStatusTodo
	serverStatusTodo = `"ticketing status" on the server shows whether it runs and is in service.`
)

// dataLostTodo is the advice for a lock that the server has lost with its data.
const dataLostTodo = `The server was restored, or has started with old or no data. Tell its operator: "ticketing status" on the server shows more.`

// tokenTodo is the advice for a rejected client token.
const tokenTodo = "Use a current client.json. Or set the server's token with --token-file, TICKETING_TOKEN_FILE or TICKETING_TOKEN: " +
	"the token alone, without its name."

// jobTokenTodo replaces tokenTodo inside a job that has no client token.
const jobTokenTodo = "ticketing run does not pass TICKETING_TOKEN on to its command. Put the server's token in a file, and set TICKETING_TOKEN_FILE or --token-file."

// unknownError is the outcome of all errors that are not in outcomes.
var unknownError = outcome{nil, "other", exitError, runError,
	advice{"Nothing was acquired.", "Try again."},
	advice{"The lock may still be held. It is free when its lease expires.", "Try again."}}

// outcomeOf returns the outcome of an error of the client library.
func outcomeOf(err error) outcome {
	for _, o := range outcomes {
		if errors.Is(err, o.err) {
			return o.withCauseAdvice(err)
		}
	}
	return unknownError
}

// withCauseAdvice corrects the advice for an unreachable server if a server was reached, but can't be used.
func (o outcome) withCauseAdvice(err error) outcome {
	var cause, todo string
	switch {
	case o.err != client.ErrNotConnected:
		return o
	case errors.Is(err, follow.ErrMixedList):
		cause = "The addresses lead to servers that don't share their locks, so two clients could hold one lock."
		todo = "Keep only the addresses of one cluster in --addr, TICKETING_ADDR or the client file, or stop the servers that are no longer in use."
	case errors.Is(err, follow.ErrWaiting):
		cause = "The server is not the one that this command used before."
		todo = "Check that the addresses lead to the right servers. If those were rebuilt on purpose, wait, or start the command again."
	case errors.Is(err, certs.ErrExpired):
		cause = "A certificate has expired."
		todo = `The admin of the servers must renew it: "ticketing status" on a server says how. If the date is wrong, check this machine's clock.`
	case errors.Is(err, certs.ErrHandshake):
		cause = "A server answered, but the TLS handshake failed."
		todo = "Check --tls and --ca, that the server's certificate names the host in --addr, and --cert if the server requires one."
	default:
		return o
	}
	o.acquire = advice{cause + " Nothing was acquired.", todo}
	o.release = advice{cause + " The lock was not released; it is free when its lease expires.", todo}
	return o
}
