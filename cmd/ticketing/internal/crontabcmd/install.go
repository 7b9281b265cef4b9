package crontabcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/lockcli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/crontabcmd/crontab"
	"github.com/ticketing-io/ticketing/internal/clientlib/clienthook"
)

// accessTime is how long wrap --install waits for a server to accept or refuse the entries' client token.
const accessTime = 3 * time.Second

// wrapInPlace is wrap --install. It declares last, so that the server never expects a job that was not installed.
func (f *wrapFlags) wrapInPlace(ctx context.Context, e *edit) error {
	wrapped, notes, err := f.wrapFile(e.p, e.cmd, e.before)
	if err != nil {
		return err
	}
	notes = withUnconnected(notes, wrapped)
	refusal := refuseUnconnected(notes)
	if refusal != nil && wrapped.String() == e.before.String() {
		e.printNotes(notes)
		return refusal
	}
	server, serverErr := e.declarerFor(wrapped)
	if serverErr == nil {
		err = server.checkAccess(ctx)
		if err != nil {
			return err
		}
	}

	// A locked job doesn't start without its server, so that must answer first. Declaring the old lines also lets
	// the second declaration withdraw their watched keys.
	const needsServer, nameServer = "A job that uses a lock can't start unless it reaches its server.", "Name the server with --client-file or --addr."
	changesLock := len(f.lock) > 0 || wrapped.MovesLock(e.before)
	if changesLock && serverErr != nil {
		return cli.NewFault(exitcode.Error, serverErr, needsServer, nameServer)
	}
	if changesLock {
		err = server.declare(ctx, e.before, io.Discard)
		if err != nil && !storesNoDeclarations(err) {
			return withAdvice(err, needsServer, "Check the server and the connection flags, and try again.")
		}
		spacingNotes, err := server.checkSpacing(ctx, wrapped, f.locks())
		if err != nil {
			return err
		}
		notes = append(notes, spacingNotes...)
	}

	isCopy := wrapped.Source.Path != "" && !wrapped.Source.System
	if isCopy {
		notes = append(notes, crontab.Finding{
			Problem: "the server now expects the jobs in this file, and reports them as late unless cron reads the file", IsNote: true,
			Cure: "If it is only a copy of a user's crontab, unwrap it, and use --install without a file.",
		})
	}
	err = e.install(ctx, wrapped, notes)
	if err != nil {
		return err
	}

	const undeclared = "The crontab is installed, but the server may not notice a job that never starts."
	if serverErr != nil {
		return cli.NewFault(exitcode.Error, fmt.Errorf("declare: %w", serverErr), undeclared, nameServer)
	}
	err = server.declare(ctx, wrapped, e.p.Stdout)
	switch {
	case storesNoDeclarations(err):
		return withAdvice(err, undeclared, "To store declarations, the server needs a data directory.")
	case errors.Is(err, client.ErrDenied):
		return withAdvice(err, undeclared, "If the client token is limited to a namespace, unwrap the crontab, and wrap it with --prefix.")
	case err != nil:
		return withAdvice(err, undeclared, "Correct that, and then run: "+server.commandLine("wrap --install"))
	}
	return refusal
}

// storesNoDeclarations reports whether err comes from a server that grants locks, but keeps them in memory.
func storesNoDeclarations(err error) bool {
	return errors.Is(err, client.ErrUnsupported) && !errors.Is(err, clienthook.ErrUnfinishedUpgrade)
}

// withUnconnected adds a note for each entry under run whose user couldn't connect, unless it has one.
func withUnconnected(notes []crontab.Finding, file *crontab.File) []crontab.Finding {
	for _, finding := range file.Unconnected() {
		isSame := func(note crontab.Finding) bool { return note.Line == finding.Line && note.CannotConnect }
		if !slices.ContainsFunc(notes, isSame) {
			notes = append(notes, finding)
		}
	}
	return notes
}

// refuseUnconnected returns an error if a note says that an entry's user couldn't connect.
func refuseUnconnected(notes []crontab.Finding) error {
	if !slices.ContainsFunc(notes, func(note crontab.Finding) bool { return note.CannotConnect }) {
		return nil
	}
	return cli.NewFault(exitcode.Error, errors.New("some entries couldn't connect to their server"),
		"These entries are left as they are.", "Follow the advice above, and run this command again.")
}

// checkAccess fails if the server refuses the entries' client token, or requires one that they lack. A server that
// doesn't answer is no obstacle, because watched jobs run without it.
func (d declarer) checkAccess(ctx context.Context) error {
	broker, err := connectWith(d.server)
	if err != nil {
		return nil // the declaration reports it
	}
	defer broker.Close()
	ctx, cancel := context.WithTimeout(ctx, accessTime)
	defer cancel()
	err = broker.WaitReady(ctx)
	if !errors.Is(err, client.ErrAuthFailed) {
		return nil
	}
	outcome := lockcli.OutcomeOf(err)
	return cli.NewFault(outcome.Exit, fmt.Errorf("check the entries' access to their server: %w", err),
		"Locked jobs couldn't start, and watched jobs wouldn't be recorded.", outcome.Acquire.Todo)
}

// withAdvice returns an error with its exit code, but other advice.
func withAdvice(err error, means, todo string) error {
	fault, isFault := errors.AsType[*cli.Fault](err)
	if isFault {
		return cli.NewFault(fault.Exit, fault.Err, means, todo)
	}
	return cli.NewFault(exitcode.Error, err, means, todo)
}
