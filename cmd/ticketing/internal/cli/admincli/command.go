// Package admincli has the code that the admin commands share, such as "ticketing status" and "ticketing members". It defines
// their connection flags, connects to the admin API, and explains errors to the user. Start reading at Command.
package admincli

import (
	"cmp"
	"context"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/adminclient"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/signals"
)

// Remote is the server or the cluster that a command's flags select.
type Remote struct {
	adminclient.Client
	check string // advice if no server is reachable
	Close func() error
	// OwnNode is the ID of the node on this machine, if the command uses its certificate.
	OwnNode string
	// fromBundle means that the servers are nodes of a bundle, so that the first one is nothing special.
	fromBundle bool
	// Console is the URL of the console without a final slash, if the user has named it.
	Console string
	// ignored says which of the user's variables name a server, but have no effect here. It begins with a space.
	ignored string
}

// AskedText returns a sentence that names the server that has answered. If the environment names another server for
// locks, a second sentence says so.
func (r *Remote) AskedText() string { return "Asked " + r.Answered + "." + r.ignored }

// Call is one execution of a command that manages a server or a cluster.
type Call struct {
	*Remote
	Cmd    *cobra.Command
	Args   []string
	AsJSON bool
	Stdout io.Writer
	// Hints completes the commands that a result suggests. With --json, it changes nothing.
	Hints cli.Hints
}

// Show prints the result: v with --json, otherwise text.
func (c *Call) Show(v any, text string) error {
	if c.AsJSON {
		return cli.PrintJSON(c.Stdout, v)
	}
	return cli.PrintText(c.Stdout, "%s", strings.TrimSuffix(text, "\n"))
}

// Command completes a command that manages a server or a cluster. It adds the connection flags.
// When the command is executed, it connects and then calls run.
func Command(p *cli.Program, cmd *cobra.Command, run func(ctx context.Context, c *Call) error) *cobra.Command {
	var (
		flags  Flags
		asJSON bool
	)
	flags.Add(cmd)
	cli.JSONFlag(cmd, &asJSON)
	cli.MarkAsAdmin(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		r, err := flags.Connect(cmd, p)
		if err != nil {
			return err
		}
		if r.Close != nil {
			defer r.Close()
		}
		ctx, stop := signals.Interruptible(cmd.Context())
		defer stop()
		call := &Call{Remote: r, Cmd: cmd, Args: args, AsJSON: asJSON, Stdout: p.Stdout}
		if !asJSON {
			call.Hints = p.Hints
		}
		return r.Fault(ctx, run(ctx, call))
	}
	return cmd
}

// Fields are the parameters of an action.
type Fields = map[string]string

// Change describes a command that requests an action of the admin API.
type Change struct {
	Action    string
	Fields    func(args []string) (Fields, error) // an error means invalid arguments
	Done      string                              // printed after success; {NAME} is replaced by the field NAME
	NamedOnly bool                                // send it only to the server that the flags name
	// Before runs first, unless it is nil. Its error prevents the action.
	Before func(ctx context.Context, c *Call, reason string) error
	// Caveat, unless it is nil, returns text to append to done.
	Caveat func(ctx context.Context, c *Call) string
}

// ChangeCommand completes a command that requests an action. See Command.
func ChangeCommand(p *cli.Program, cmd *cobra.Command, change Change) *cobra.Command {
	reason := ReasonFlag(cmd)
	return Command(p, cmd, func(ctx context.Context, c *Call) error {
		return change.Request(ctx, c, reason())
	})
}

// Request asks the server for the action, and prints the result.
func (change *Change) Request(ctx context.Context, c *Call, reason string) error {
	of, err := change.Fields(c.Args)
	if err == nil && change.NamedOnly {
		err = c.KeepNamedServer()
	}
	if err != nil {
		return cli.UsageFault(c.Cmd, err)
	}
	if change.Before != nil {
		if err := change.Before(ctx, c, reason); err != nil {
			return err
		}
	}
	if err := c.Act(ctx, change.Action, reason, of); err != nil {
		return err
	}
	result, text := map[string]any{"done": true}, change.Done
	for name, value := range of {
		result[name] = value
		text = strings.ReplaceAll(text, "{"+name+"}", cli.Printable(value))
	}
	if change.Caveat != nil && !c.AsJSON {
		text += change.Caveat(ctx, c)
	}
	return c.Show(result, c.Hints.Complete(text))
}

// ReasonFlag adds the flag --reason to a command and returns a function that reads it.
func ReasonFlag(cmd *cobra.Command) func() string {
	var reason string
	cli.TextVar(cmd.Flags(), &reason, "reason", "TEXT", "reason to record in the audit log (default: the command's name)")
	return func() string { return cmp.Or(reason, cmd.CommandPath()) }
}
