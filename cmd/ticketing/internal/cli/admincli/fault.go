package admincli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/adminclient"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/signals"
	"github.com/ticketing-io/ticketing/core/link"
	"github.com/ticketing-io/ticketing/internal/base/certs"
	"github.com/ticketing-io/ticketing/internal/base/input"
)

// problemExits maps the error codes of the API to exit codes. All others are exitcode.Error.
var problemExits = map[answer.Code]int{
	answer.BadRequest: exitcode.Usage, answer.Unknown: exitcode.Indeterminate,
	answer.Rejected: exitcode.Refused, answer.StaleToken: exitcode.Refused, answer.InProgress: exitcode.Refused, answer.NotFound: exitcode.Refused,
}

// Fault adds advice and an exit code to the error of a request. ctx is the request's context.
func (r *Remote) Fault(ctx context.Context, err error) error {
	if err == nil || errors.As(err, new(*cli.Fault)) || errors.As(err, new(*cli.ExitCodeError)) {
		return err
	}
	err = certs.Explain(err, nil)
	f := cli.NewFault(exitcode.Error, err, "", "")
	var hintWithEffect string // the server's hint, if that says itself that nothing was done
	if p, ok := errors.AsType[*answer.Problem](err); ok {
		f.Exit = cmp.Or(problemExits[p.Code], exitcode.Error)
		f.Todo = p.Hint
		if effect, _ := adminclient.HintParts(p); effect != "" {
			hintWithEffect = p.Hint
		}
		if p.Code == answer.Unauthenticated {
			r.unauthenticated(f)
		}
		if adminclient.IsUnknownRoute(p) {
			f.Err = fmt.Errorf("the server or its leader is too old for this command: %w", err)
			f.Todo = "Upgrade all nodes first, then run it again."
		}
	}
	if e, ok := errors.AsType[*adminclient.RequestError](err); ok {
		f.Todo = "Try again."
		switch {
		case errors.Is(err, adminclient.ErrUnreachable) && certs.IsTLSFailure(err):
			f.Todo = "The server answered, but the TLS handshake failed. Check the address, --ca, and that the certificate names this host."
		case errors.Is(err, adminclient.ErrUnreachable):
			f.Todo = r.check
		case e.MayHaveActed:
			f.Exit, f.Todo = exitcode.Indeterminate, "Check the current state before you try again."
		}
	}
	for _, a := range linkAdvice {
		if errors.Is(err, a.err) {
			f.Todo = a.todo
			break
		}
	}
	if errors.Is(err, adminclient.ErrTooOld) {
		f.Todo = adminclient.TooOldTodo
	}
	if r.OwnNode != "" && errors.Is(err, link.ErrRemoved) {
		f.Err = fmt.Errorf("node %s of this machine was removed from the cluster", r.OwnNode)
		f.Todo = RemovedTodo
	}
	if f.Exit == exitcode.Indeterminate {
		f.Means = "The result is unknown: the change may have been made, or may still be made."
		return f
	}
	saysEffect := hintWithEffect != "" && f.Todo == hintWithEffect
	if r.Changes && !saysEffect {
		f.Means = "Nothing was changed."
	}
	if i, ok := errors.AsType[signals.Interrupted](context.Cause(ctx)); ok {
		f.Exit = signals.ExitBase + int(i.Signal)
	}
	return f
}

// unauthenticated explains why a server rejected the request's credential.
func (r *Remote) unauthenticated(f *cli.Fault) {
	f.Todo = "On the server's machine, run this as the server's user or as root. From another machine, pass an admin token with --credential-file."
	if r.Header.Get("Authorization") != "" {
		f.Err = errors.New("admin token not accepted by this server")
		f.Todo = `It may have expired, been removed, or belong to another server. On the server, see "ticketing admin credential list".`
		if hint := input.TokenHint(strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")); hint != "" {
			f.Todo = "Check the admin token: " + hint + "."
		}
	}
}

// linkAdvice has advice for the errors of connections to servers. The first match counts.
var linkAdvice = []struct {
	err  error
	todo string
}{
	{certs.ErrExpired, certs.Cure(false, certs.Expired) + ` "ticketing status" on a node still works.`},
	{link.ErrRemoved, "The certificate belongs to a removed node. Use the certificate of another node or of an operator."},
	{link.ErrInsecure, "Set --cert, --key and --ca, or --insecure if the cluster runs without TLS."},
	{link.ErrUntrusted, "Check --bundle, or --node and --ca: the node's certificate must be signed by the cluster's own CA."},
	{link.ErrWrongNode, "Check the member addresses in the configuration."},
	{fs.ErrPermission, "Run this as the user that the server runs as, or as root."},
	{link.ErrVersion, "Use a version of ticketing that is compatible with the node."},
	{link.ErrRefused, "Check the certificate: it must be signed by the cluster's own CA, and belong to a node or an operator."},
}
