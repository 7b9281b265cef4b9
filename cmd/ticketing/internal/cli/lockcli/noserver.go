package lockcli

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync/atomic"
	"syscall"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/internal/base/input"
	"github.com/ticketing-io/ticketing/internal/clientlib/clientfile"
)

// NamesServer reports whether a flag or a public variable names a server.
func (f *Flags) NamesServer(p *cli.Program) bool {
	hasFile := f.File != "" || input.Trim(p.Getenv(clientfile.Env)) != ""
	hasAddress := len(f.addrs) > 0 || input.Trim(p.Getenv("TICKETING_ADDR")) != ""
	return hasFile || hasAddress
}

// UsesDefaultAddr reports whether neither the command nor an enclosing run names a server.
func (f *Flags) UsesDefaultAddr(p *cli.Program) bool {
	return !f.NamesServer(p) && p.Getenv(parentEnv) == ""
}

// WarnOfNoServer changes cfg so that a person at a terminal is told if the first connection to the default address is refused.
// Nothing is printed without a terminal, because cron would send an email for each job that starts while the server restarts.
// It makes no connection of its own, which a running server would count as a failed handshake.
func (f *Flags) WarnOfNoServer(p *cli.Program, cfg *client.Config) {
	if f.warns || !f.UsesDefaultAddr(p) || !p.OnTerminal() {
		return
	}
	f.warns = true
	var dialed atomic.Bool
	cfg.Dial = func(ctx context.Context, network, addr string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, network, addr)
		isFirst := !dialed.Swap(true)
		if isFirst && errors.Is(err, syscall.ECONNREFUSED) {
			fmt.Fprintf(p.Stderr, "warning: no server is listening on %s, the default address\n  %s\n", addr, cli.Indented(NoServerTodo(p)))
		}
		return conn, err
	}
}

// NoServerTodo returns the advice for a command that finds no server on the default address.
func NoServerTodo(p *cli.Program) string {
	return p.StartServerTodo() + "\nTo use another server, set " + clientfile.Env + " to its client.json, or use --addr."
}
