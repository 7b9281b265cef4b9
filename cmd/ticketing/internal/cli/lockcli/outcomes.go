package lockcli

import (
	"errors"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/internal/base/certs"
	"github.com/ticketing-io/ticketing/internal/clientlib/clientfile"
	"github.com/ticketing-io/ticketing/internal/clientlib/clienthook"
	"github.com/ticketing-io/ticketing/internal/clientlib/follow"
)

// Outcome has the exit codes and messages for one of the client library's errors.
type Outcome struct {
	Err     error
	Kind    string // its name in the results of bench
	Exit    int
	run     int // exit code of run
	Acquire cli.Advice
	release cli.Advice
}

// outcomes is searched from the top, because an error may match several rows. The first match is
// what the user needs to know. So an unknown result comes before its cause, and an unreachable
// server before the timeout that it led to.
var outcomes = []Outcome{
	{client.ErrIndeterminate, "indeterminate", exitcode.Indeterminate, exitcode.RunUnavailable,
		cli.Advice{Means: "The lock may have been granted. If so, it stays held until its lease expires.", Todo: "Don't start the work that the lock protects. Try again."},
		cli.Advice{Means: "The lock may or may not have been released.", Todo: "Try again. This is safe: a release applies only to the grant with this token."}},
	{client.ErrAuthFailed, "auth_refused", exitcode.Error, exitcode.RunError,
		cli.Advice{Means: "The server rejected the client token. Nothing was acquired.", Todo: TokenTodo},
		cli.Advice{Means: "The server rejected the client token. Nothing was released.", Todo: TokenTodo}},
	{client.ErrNotConnected, "not_connected", exitcode.Error, exitcode.RunUnavailable,
		cli.Advice{Means: "No server is reachable. Nothing was acquired.", Todo: unreachableTodo},
		cli.Advice{Means: "No server is reachable. The lock was not released; it is free when its lease or reservation ends.", Todo: unreachableTodo}},
	{client.ErrBusy, "busy", exitcode.Busy, exitcode.RunUnavailable,
		cli.Advice{
			Means: "The server has reached a limit, is shutting down, or is in its grace period after a restore or a crash. Nothing was acquired.",
			Todo:  `Try again in a few seconds. "ticketing status" says why.`,
		},
		cli.Advice{Means: "The server has reached a limit or is shutting down. Nothing was released.", Todo: "Try again in a few seconds."}},
	{client.ErrClientCapacity, "client_capacity", exitcode.Error, exitcode.RunError,
		cli.Advice{Means: "This process has too many requests in flight. Nothing was acquired.", Todo: "Send fewer requests at once."},
		cli.Advice{Means: "This process has too many requests in flight. Nothing was released.", Todo: "Send fewer requests at once."}},
	{client.ErrPeriodOver, "period_over", exitcode.Timeout, exitcode.RunHeld,
		cli.Advice{Means: "The command was not started. Another run may still be working.", Todo: "To see the runs: ticketing jobs KEY. If they take too long, limit them with --timeout."},
		cli.Advice{}},
	{client.ErrDone, "done", exitcode.Timeout, exitcode.RunHeld,
		cli.Advice{Means: "Nothing was acquired.", Todo: "The job has already succeeded. To run it again anyway, add --again."},
		cli.Advice{}},
	{client.ErrPaused, "paused", exitcode.Timeout, exitcode.RunHeld,
		cli.Advice{Means: "Nothing was acquired.", Todo: "To end the pause: ticketing jobs resume KEY"},
		cli.Advice{}},
	{client.ErrStopped, "stopped", exitcode.Error, exitcode.RunTooLong,
		cli.Advice{Means: "The command was not started.", Todo: "Ask the admin before you start it again."},
		cli.Advice{}},
	{client.ErrNotRecorded, "not_recorded", exitcode.Error, exitcode.RunError,
		cli.Advice{Means: "The command succeeded, but the job may run again or count as overdue.", Todo: "To see what was recorded: ticketing jobs KEY"},
		cli.Advice{}},
	{client.ErrInterrupted, "interrupted", exitcode.Error, exitcode.RunError,
		cli.Advice{Means: "The work may be incomplete.", Todo: "Start the job again, unless another host has taken over."},
		cli.Advice{}},
	{client.ErrSchedule, "schedule", exitcode.Usage, exitcode.RunError,
		cli.Advice{Means: "The command was not started.", Todo: "Check --schedule and the time zone."},
		cli.Advice{}},
	{client.ErrZone, "zone", exitcode.Error, exitcode.RunError,
		cli.Advice{Means: "The command was not started.", Todo: "Use the same time zone on all hosts that run the job. You can set it with --zone."},
		cli.Advice{}},
	{client.ErrClock, "clock", exitcode.Error, exitcode.RunError,
		cli.Advice{Means: "The command was not started.", Todo: "Compare the clocks of the servers and of all hosts that run the job."},
		cli.Advice{}},
	{client.ErrJobsFull, "jobs_full", exitcode.Error, exitcode.RunError,
		cli.Advice{Means: "The command was not started.", Todo: "To see the records: ticketing jobs. A job's key should not contain a date."},
		cli.Advice{}},
	{client.ErrNoTakeover, "no_takeover", exitcode.Error, exitcode.RunError,
		cli.Advice{Means: "The command was not started.", Todo: "To see that run: ticketing jobs KEY"},
		cli.Advice{}},
	{client.ErrDropped, "dropped", exitcode.Error, exitcode.RunError,
		cli.Advice{Means: "Nothing was acquired.", Todo: "An operator can see who did it: ticketing history KEY"},
		cli.Advice{}},
	{client.ErrDenied, "denied", exitcode.Error, exitcode.RunError,
		cli.Advice{Means: "Nothing was acquired.", Todo: "Check the key and the client token."},
		cli.Advice{Means: "Nothing was released.", Todo: "Check the key and the client token."}},
	{client.ErrOverQuota, "over_quota", exitcode.Busy, exitcode.RunUnavailable,
		cli.Advice{Means: "Nothing was acquired.", Todo: "Try again later. To see who uses the quota: ticketing locks usage"},
		cli.Advice{}},
	{client.ErrCutOff, "cut_off", exitcode.Error, exitcode.RunUnavailable,
		cli.Advice{Means: "No server confirmed who holds the key.", Todo: "Try again."},
		cli.Advice{}},
	{client.ErrInvalidOptions, "invalid_options", exitcode.Usage, exitcode.RunError,
		cli.Advice{Means: "Nothing was acquired.", Todo: "Check the flags."},
		cli.Advice{Means: "Nothing was released.", Todo: "Check the flags."}},
	{client.ErrHeld, "timeout", exitcode.Timeout, exitcode.RunHeld,
		cli.Advice{
			Means: "The lock was held, or in a cooldown, for the entire wait. Nothing was acquired.",
			Todo:  "Try again, or wait longer with --wait. To see the holder: ticketing holder KEY",
		},
		cli.Advice{}},
	{client.ErrNested, "nested", exitcode.Error, exitcode.RunError,
		cli.Advice{Means: "The caller holds the lock already, and would wait for itself.", Todo: "Use different keys."},
		cli.Advice{}},
	{client.ErrTimeout, "other_timeout", exitcode.Timeout, exitcode.RunUnavailable,
		cli.Advice{Means: "Nothing was acquired, and it is unknown whether another client does the work.", Todo: "Try again, or wait longer with --wait."},
		cli.Advice{Means: "The release could not be sent in time. The lock is free when its lease or reservation ends.", Todo: "Try again."}},
	{client.ErrDataLost, "data_lost", exitcode.NotCurrent, exitcode.RunLost,
		cli.Advice{Means: "The lock is lost, because the server has lost its data. Another holder may have it now.", Todo: DataLostTodo},
		unknownToken("If it is right, check the work that was done under this lock.")},
	{client.ErrGracePeriod, "grace_period", exitcode.NotCurrent, exitcode.RunLost,
		cli.Advice{Means: endedByGracePeriod, Todo: "Acquire it again when the grace period is over."},
		cli.Advice{Means: endedByGracePeriod, Todo: "Check the work that was done under this lock."}},
	{client.ErrLost, "lost", exitcode.NotCurrent, exitcode.RunLost,
		cli.Advice{Means: "The lock was lost. Another holder may have it now.", Todo: "Acquire it again, and check the work that was done."},
		cli.Advice{}},
	{client.ErrNotCurrent, "not_current", exitcode.NotCurrent, exitcode.RunLost,
		cli.Advice{Means: "The lock is no longer held.", Todo: "Acquire it again."},
		cli.Advice{Means: "The lock was already released, or its lease has expired. Another holder may have it now.", Todo: "There is nothing to release. Check the work that was done under this lock."}},
	{client.ErrInsufficientLease, "insufficient_lease", exitcode.Error, exitcode.RunError,
		cli.Advice{Means: "Too little of the lease was left when the lock was granted, so it was released again.", Todo: "Use a longer --lease: after a wait, up to 1s of it may already have passed."},
		cli.Advice{}},
	{client.ErrInvalidKey, "invalid_key", exitcode.Usage, exitcode.RunError,
		cli.Advice{Means: "A key must be 1 to 128 bytes of UTF-8, without spaces or line breaks.", Todo: "Use a valid key."},
		cli.Advice{Means: "A key must be 1 to 128 bytes of UTF-8, without spaces or line breaks.", Todo: "Use the key that was acquired."}},
	{client.ErrUnsupported, "unsupported", exitcode.Error, exitcode.RunError,
		cli.Advice{Means: "Nothing was acquired.", Todo: "Ask the server's admin to fix this."},
		cli.Advice{Means: "Nothing was released.", Todo: "Ask the server's admin to fix this."}},
	{client.ErrNoCooldown, "no_cooldown", exitcode.Error, exitcode.RunError,
		cli.Advice{Means: "The work succeeded, but the lock may become free before the cooldown is over.", Todo: "Check that no other host repeats the work."},
		cli.Advice{}},
	{client.ErrUnsupportedDuration, "unsupported_duration", exitcode.Usage, exitcode.RunError,
		cli.Advice{Means: "Nothing was acquired.", Todo: "Use a duration in this range."},
		cli.Advice{Means: "A lease must be 1s to 250s.", Todo: "Use a duration in this range."}},
	{client.ErrConfig, "config", exitcode.Usage, exitcode.RunError,
		cli.Advice{Means: "No request was sent.", Todo: "Check the flags, and the files that they name."},
		cli.Advice{Means: "No request was sent.", Todo: "Check the flags, and the files that they name."}},
	{client.ErrProtocol, "protocol", exitcode.Error, exitcode.RunError,
		cli.Advice{Means: "The server sent an invalid response. Nothing was acquired.", Todo: "Check --addr and --tls, and that the versions of client and server are compatible."},
		cli.Advice{Means: "The server sent an invalid response. Nothing was released.", Todo: "Check --addr and --tls, and that the versions of client and server are compatible."}},
	{client.ErrCancelled, "cancelled", exitcode.Error, exitcode.RunError,
		cli.Advice{Means: "Nothing was acquired.", Todo: "Try again."},
		cli.Advice{Means: "Nothing was released.", Todo: "Try again."}},
	{client.ErrClosed, "closed", exitcode.Error, exitcode.RunError,
		cli.Advice{Means: "Nothing was acquired.", Todo: "Try again."},
		cli.Advice{Means: "Nothing was released.", Todo: "Try again."}},
}

const endedByGracePeriod = "The lock is lost, because the server has begun a grace period after a crash."

// unreachableTodo is the advice if no server is reachable. adviseOnSource replaces it if no address was given.
const (
	unreachableTodo  = "Check --addr, --tls and --ca. " + serverStatusTodo
	serverStatusTodo = `"ticketing status" on the server shows whether it runs and is in service.`
)

// DataLostTodo is the advice for a lock that the server has lost with its data.
const DataLostTodo = `The server was restored, or has started with old or no data. Tell its operator: "ticketing status" on the server shows more.`

// TokenTodo is the advice for a rejected client token.
const TokenTodo = "Use a current client.json. Or pass the client token with --token-file, TICKETING_TOKEN_FILE or TICKETING_TOKEN: " +
	"only the token itself, without its name."

// noTokenTodo is the advice for a server that requires a client token if the command has none.
const noTokenTodo = "Use the client.json from the server's admin with --client-file or TICKETING_CLIENT_FILE.\n" +
	"Or set the token with --token-file, TICKETING_TOKEN_FILE or TICKETING_TOKEN.\n" +
	"For the package's server, root uses " + clientfile.Packaged + ". " + CopyPackagedTodo

// CopyPackagedTodo says how a user other than root gets the client token of the package's server.
const CopyPackagedTodo = "Other users need their own copy:\n" +
	`sudo install -m 600 -o "$USER" ` + clientfile.Packaged + " ~/ticketing.json"

// JobTokenTodo replaces TokenTodo inside a job that has no client token.
const JobTokenTodo = "ticketing run does not pass TICKETING_TOKEN on to its command. Put the server's token in a file, and set TICKETING_TOKEN_FILE or --token-file."

// unknownError is the outcome of all errors that are not in outcomes.
var unknownError = Outcome{nil, "other", exitcode.Error, exitcode.RunError,
	cli.Advice{Means: "Nothing was acquired.", Todo: "Try again."},
	cli.Advice{Means: "The lock may still be held. It is free when its lease or reservation ends.", Todo: "Try again."}}

// OutcomeOf returns the outcome of an error of the client library.
func OutcomeOf(err error) Outcome {
	for _, o := range outcomes {
		if errors.Is(err, o.Err) {
			return o.withCauseAdvice(err)
		}
	}
	return unknownError
}

// withCauseAdvice corrects the advice if the client token or the server's name is missing, or if a server was reached but can't be used.
func (o Outcome) withCauseAdvice(err error) Outcome {
	var cause, todo string
	switch {
	case o.Err == client.ErrAuthFailed && errors.Is(err, clienthook.ErrNoToken):
		cause, todo = "The server requires a client token, and this command has none.", noTokenTodo
	case errors.Is(err, errUnnamedServer):
		cause = "The server on this machine could grant a lock that the other one has given to somebody else."
		todo = "Add one of these flags. Variables such as " + clientfile.Env + " work too, but sudo and cron don't pass them on."
	case o.Err != client.ErrNotConnected:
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
	case errors.Is(err, clienthook.ErrClosedAtOnce):
		cause = "A server answered, but closed the connection at once: it has probably reached its connection limit."
		todo = `Try again. "ticketing status" on the server shows whether it has, and what to do. If not, check --tls and any proxy in between.`
	default:
		return o
	}
	o.Acquire = cli.Advice{Means: cause + " Nothing was acquired.", Todo: todo}
	o.release = cli.Advice{Means: cause + " The lock was not released; it is free when its lease or reservation ends.", Todo: todo}
	return o
}
