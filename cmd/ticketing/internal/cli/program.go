// Package cli has what all commands share: their environment, the root command, kinds of flags, output and errors.
//
// The packages below it have what some groups of commands share. None of them imports a group.
package cli

import (
	"context"
	"io"
	"net"
	"strings"
)

// Program is the environment that a command runs in. Tests replace it.
type Program struct {
	Stdin  io.Reader
	Stdout io.Writer
	Stderr io.Writer
	Env    []string // in the format of os.Environ
	// Version is the version of the program, such as "0.5.0".
	Version string
	// Installed is the configuration file of the server that is installed on this machine. Commands
	// that manage a server use it, if it exists, unless a flag names another server.
	Installed string
	// Dial connects to a cluster node. If it is nil, commands use the link between the nodes.
	Dial func(ctx context.Context, addr, id string) (net.Conn, error)
	// FindLocal connects to the local socket of a server. If it is nil, commands use access.FindLocal.
	FindLocal func(ctx context.Context, port string) (c net.Conn, other string, err error)
	// AtExit is called after the last message. It may be nil.
	AtExit func()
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
