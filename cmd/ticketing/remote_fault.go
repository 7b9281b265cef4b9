package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/adminclient"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/signals"
	"github.com/ticketing-io/ticketing/core/link"
	"github.com/ticketing-io/ticketing/internal/certs"
	"github.com/ticketing-io/ticketing/internal/input"
)

// problemExits maps the error codes of the API to exit codes. All others are exitError.
var problemExits = map[answer.Code]int{
	answer.BadRequest: exitUsage, answer.Unknown: exitIndeterminate,
	answer.Rejected: exitRefused, answer.StaleToken: exitRefused, answer.InProgress: exitRefused, answer.NotFound: exitRefused,
}

// fault adds advice and an exit code to the error of a request. ctx is the request's context.
func (r *remote) fault(ctx context.Context, err error) error {
	if err == nil || errors.As(err, new(*fault)) || errors.As(err, new(*exitCodeError)) {
		return err
	}
	err = certs.Explain(err, nil)
	f := &fault{exitError, err, advice{}}
	var hintWithEffect string // the server's hint, if that says itself that nothing was done
	if p, ok := errors.AsType[*answer.Problem](err); ok {
		f.exit = cmp.Or(problemExits[p.Code], exitError)
		f.todo = p.Hint
		if effect, _ := adminclient.HintParts(p); effect != "" {
			hintWithEffect = p.Hint
		}
		if p.Code == answer.Unauthenticated {
			r.unauthenticated(f)
		}
		if adminclient.IsUnknownRoute(p) {
			f.err = fmt.Errorf("the server or its leader is too old for this command: %w", err)
			f.todo = "Upgrade all nodes first, then run it again."
		}
	}
	if e, ok := errors.AsType[*adminclient.RequestError](err); ok {
		f.todo = "Try again."
		switch {
		case errors.Is(err, adminclient.ErrUnreachable) && certs.IsTLSFailure(err):
			f.todo = "The server answered, but the TLS handshake failed. Check the address, --ca, and that the certificate names this host."
		case errors.Is(err, adminclient.ErrUnreachable):
			f.todo = r.check
		case e.MayHaveActed:
			f.exit, f.todo = exitIndeterminate, "Check the current state before you try again."
		}
	}
	for _, a := range linkAdvice {
		if errors.Is(err, a.err) {
			f.todo = a.todo
			break
		}
	}
	if r.ownNode != "" && errors.Is(err, link.ErrRemoved) {
		f.err = fmt.Errorf("node %s of this machine was removed from the cluster", r.ownNode)
		f.todo = removedTodo
	}
	if f.exit == exitIndeterminate {
		f.means = "The result is unknown: the change may have been made, or may still be made."
		return f
	}
	saysEffect := hintWithEffect != "" && f.todo == hintWithEffect
	if r.Changes && !saysEffect {
		f.means = "Nothing was changed."
	}
	if i, ok := errors.AsType[signals.Interrupted](context.Cause(ctx)); ok {
		f.exit = signals.ExitBase + int(i.Signal)
	}
	return f
}

// unauthenticated explains why a server rejected the request's credential.
func (r *remote) unauthenticated(f *fault) {
	f.todo = "On the server's machine, run this as the server's user or as root. Elsewhere, set a credential with --credential-file."
	if r.Header.Get("Authorization") != "" {
		f.err = errors.New("credential not accepted by this server")
		f.todo = `It may be for another server, expired or removed. On the server, see "ticketing admin credential list".`
		if hint := input.TokenHint(strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")); hint != "" {
			f.todo = "Check the credential: " + hint + "."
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
