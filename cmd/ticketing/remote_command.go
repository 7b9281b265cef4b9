package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/adminclient"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/signals"
)

// remote is the server or the cluster that a command's flags select.
type remote struct {
	adminclient.Client
	check string // advice if no server is reachable
	close func() error
	// ownNode is the ID of the node on this machine, if the command uses its certificate.
	ownNode string
	// fromBundle means that the servers are nodes of a bundle, so that the first one is nothing special.
	fromBundle bool
}

// call is one execution of a command that manages a server or a cluster.
type call struct {
	*remote
	cmd    *cobra.Command
	args   []string
	asJSON bool
	stdout io.Writer
}

// show prints the result: v with --json, otherwise text.
func (c *call) show(v any, text string) error {
	if c.asJSON {
		return printWithOldFields(c.stdout, shortPath(c.cmd), v)
	}
	return printText(c.stdout, "%s", strings.TrimSuffix(text, "\n"))
}

// remoteCommand completes a command that manages a server or a cluster. It adds the connection flags.
// When the command is executed, it connects and then calls run.
func remoteCommand(p *program, cmd *cobra.Command, run func(ctx context.Context, c *call) error) *cobra.Command {
	var (
		flags  remoteFlags
		asJSON bool
	)
	flags.add(cmd)
	jsonFlag(cmd, &asJSON)
	markAsAdmin(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		r, err := flags.connect(cmd, p)
		if err != nil {
			return err
		}
		if r.close != nil {
			defer r.close()
		}
		ctx, stop := signals.Interruptible(cmd.Context())
		defer stop()
		return r.fault(ctx, run(ctx, &call{r, cmd, args, asJSON, p.stdout}))
	}
	return cmd
}

// fields are the parameters of an action.
type fields = map[string]string

// change describes a command that requests an action of the admin API.
type change struct {
	action    string
	fields    func(args []string) (fields, error) // an error means invalid arguments
	done      string                              // printed after success; {NAME} is replaced by the field NAME
	namedOnly bool                                // send it only to the server that the flags name
	// before runs first, unless it is nil. Its error prevents the action.
	before func(ctx context.Context, c *call, reason string) error
	// caveat, unless it is nil, returns text to append to done.
	caveat func(ctx context.Context, c *call) string
}

// changeCommand completes a command that requests an action. See remoteCommand.
func changeCommand(p *program, cmd *cobra.Command, change change) *cobra.Command {
	reason := reasonFlag(cmd)
	return remoteCommand(p, cmd, func(ctx context.Context, c *call) error {
		return change.request(ctx, c, reason())
	})
}

// request asks the server for the action, and prints the result.
func (change *change) request(ctx context.Context, c *call, reason string) error {
	of, err := change.fields(c.args)
	if err == nil && change.namedOnly {
		err = c.KeepNamedServer()
	}
	if err != nil {
		return usageFault(c.cmd, err)
	}
	if change.before != nil {
		if err := change.before(ctx, c, reason); err != nil {
			return err
		}
	}
	if err := c.Act(ctx, change.action, reason, of); err != nil {
		return err
	}
	result, text := map[string]any{"done": true}, change.done
	for name, value := range of {
		result[name] = value
		text = strings.ReplaceAll(text, "{"+name+"}", printable(value))
	}
	if change.caveat != nil && !c.asJSON {
		text += change.caveat(ctx, c)
	}
	return c.show(result, text)
}

// reasonFlag adds the flag --reason to a command and returns a function that reads it.
func reasonFlag(cmd *cobra.Command) func() string {
	var reason string
	textVar(cmd.Flags(), &reason, "reason", "TEXT", "reason for the audit log (default the name of the command)")
	return func() string { return cmp.Or(reason, cmd.CommandPath()) }
}

// group returns a command that has only subcommands.
func group(use, short string, below ...*cobra.Command) *cobra.Command {
	cmd := &cobra.Command{
		Use: use, Short: short,
		RunE: func(cmd *cobra.Command, args []string) error {
			var names []string
			for _, b := range cmd.Commands() {
				if !b.Hidden {
					names = append(names, b.Name())
				}
			}
			which := strings.Join(names, ", ")
			if len(args) == 0 {
				return usageFault(cmd, fmt.Errorf("missing subcommand: use one of %s", which))
			}
			return usageFault(cmd, fmt.Errorf("unknown subcommand %q: use one of %s", args[0], which))
		},
	}
	cmd.AddCommand(below...)
	return cmd
}
