// Package cli has the code that all of Ticketing's commands share: access to the process's environment, the root command, custom
// flag types, and the formatting of output and errors.
//
// Its subpackages have code that only some commands share. None of them imports a package that implements commands, such as
// runcmd.
package cli

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"net"
	"os"
	"strings"

	"github.com/spf13/cobra"
)

// Program is the environment that a command runs in. Tests replace it.
type Program struct {
	Stdin  io.Reader
	Stdout io.Writer
	Stderr io.Writer
	Env    []string // in the format of os.Environ
	// Version is the version of the program, such as "0.11.0".
	Version string
	// Installed is the configuration file of the server that is installed on this machine. Commands
	// that manage a server use it, if it exists, unless a flag names another server.
	Installed string
	// ClientDir has the client files that are installed on this machine. If it is "", commands look for none.
	ClientDir string
	// Dial connects to a cluster node. If it is nil, commands use the link between the nodes.
	Dial func(ctx context.Context, addr, id string) (net.Conn, error)
	// FindLocal connects to the local socket of a server. If it is nil, commands use access.FindLocal.
	FindLocal func(ctx context.Context, port string) (c net.Conn, other string, err error)
	// AtExit is called after the last message. It may be nil.
	AtExit func()
	// AllCommands returns a root with the commands of all groups. If it is nil, hints don't get the connection flags.
	AllCommands func() *cobra.Command
	// Reference returns the manual's page with the full help of all commands. It may be nil.
	Reference func() string
	// Hints is set when a command starts.
	Hints Hints
}

// LookupEnv is like os.LookupEnv. If a variable is set twice, the last value counts.
func (p *Program) LookupEnv(name string) (value string, ok bool) {
	for _, e := range p.Env {
		if v, found := strings.CutPrefix(e, name+"="); found {
			value, ok = v, true
		}
	}
	return value, ok
}

// Getenv returns the value of an environment variable, or "".
func (p *Program) Getenv(name string) string {
	value, _ := p.LookupEnv(name)
	return value
}

// OnTerminal reports whether a person may have started the program, or is watching it.
func (p *Program) OnTerminal() bool {
	return IsTerminalStream(p.Stdin) || IsTerminalStream(p.Stdout) || IsTerminalStream(p.Stderr)
}

// StartServerTodo says how to start a server on this machine. If one is installed, a bare "ticketing serve" would be the wrong
// advice, because it would grant locks without that server's data.
func (p *Program) StartServerTodo() string {
	_, err := os.Stat(p.Installed)
	if errors.Is(err, fs.ErrNotExist) {
		return `To start a server on this machine, run "ticketing serve" in another terminal.`
	}
	return `To start the server that is installed on this machine, run "sudo systemctl start ticketing".`
}
