package main

import (
	"errors"
	"io/fs"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/internal/clientfile"
	"github.com/ticketing-io/ticketing/internal/input"
)

// adviseOnSource replaces advice about flags if the command got its servers from a client file, or from nowhere.
func adviseOnSource(p *program, cmd *cobra.Command, f *fault) {
	isSet := func(variable string) bool { return input.Trim(p.getenv(variable)) != "" }
	flags := cmd.Flags()
	hasFile := flags.Changed("client-file") || isSet(clientfile.Env) && !flags.Changed("addr")
	hasAddress := flags.Changed("addr") || isSet("TICKETING_ADDR")
	unreachable := f.todo == unreachableTodo
	unreadable := errors.Is(f.err, client.ErrConfig) && errors.Is(f.err, fs.ErrPermission)

	switch {
	case hasFile && unreadable:
		f.todo = "Run this as the owner of the client file. To give the file to another account, install it again:\n" +
			"ticketing generate installer BUNDLE --client NAME --user ACCOUNT"
	case hasFile && unreachable:
		f.todo = "Check that this machine can reach the addresses in the client file. " + serverStatusTodo
	case !hasAddress && unreachable:
		f.todo = "No address is set, so only this machine was tried. For another server, set " + clientfile.Env +
			" to its client.json, or use --addr."
	}
}
