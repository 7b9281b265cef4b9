package lockcli

import (
	"errors"
	"io/fs"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/internal/base/input"
	"github.com/ticketing-io/ticketing/internal/clientlib/clientfile"
)

// Advise adapts the advice in the error of a command to where that command got its servers and its token from.
func Advise(p *cli.Program, cmd *cobra.Command, err error) {
	f, isFault := errors.AsType[*cli.Fault](err)
	if !isFault {
		return
	}
	adviseOnToken(p, f)
	adviseOnSource(p, cmd, f)
}

// adviseOnToken replaces the advice for a rejected token inside a job that has not inherited one.
func adviseOnToken(p *cli.Program, f *cli.Fault) {
	tokenRejected := OutcomeOf(f.Err).Err == client.ErrAuthFailed && f.Exit != exitcode.RunLost
	inheritsToken := p.Getenv(cli.TokenEnv) != "" || p.Getenv("TICKETING_TOKEN_FILE") != "" || p.Getenv(clientfile.Env) != ""
	parent, _ := parentOf(p) // a damaged one has no token
	parentHasFile := parent.ClientFile != "" || parent.TokenFile != ""
	inJobWithoutToken := p.Getenv("TICKETING_FENCE") != "" && !inheritsToken && !parentHasFile
	if tokenRejected && inJobWithoutToken {
		f.Todo = JobTokenTodo
	}
}

// adviseOnSource replaces advice about flags if the command got its servers from a client file, or from nowhere.
func adviseOnSource(p *cli.Program, cmd *cobra.Command, f *cli.Fault) {
	isSet := func(variable string) bool { return input.Trim(p.Getenv(variable)) != "" }
	flags := cmd.Flags()
	hasFile := flags.Changed("client-file") || isSet(clientfile.Env) && !flags.Changed("addr")
	hasAddress := flags.Changed("addr") || isSet("TICKETING_ADDR")
	if !hasFile && !hasAddress {
		parent, _ := parentOf(p) // a damaged one names nothing
		hasFile, hasAddress = parent.ClientFile != "", len(parent.Addrs) > 0
	}
	unreachable := f.Todo == unreachableTodo
	unreadable := errors.Is(f.Err, client.ErrConfig) && errors.Is(f.Err, fs.ErrPermission)

	switch {
	case hasFile && unreadable && strings.Contains(f.Err.Error(), clientfile.Packaged):
		f.Todo = "Run this as root. " + CopyPackagedTodo
	case hasFile && unreadable:
		f.Todo = "Run this as the owner of the client file. To give the file to another account, install it again:\n" +
			"ticketing generate installer BUNDLE --client NAME --user ACCOUNT"
	case hasFile && unreachable:
		f.Todo = "Check that this host can reach the addresses in the client file. " + serverStatusTodo
	case !hasAddress && unreachable:
		f.Todo = "No address is set, so only this host was tried.\n" + NoServerTodo(p)
	}
}
