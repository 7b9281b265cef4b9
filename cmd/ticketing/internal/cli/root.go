package cli

import (
	"strings"

	"github.com/spf13/cobra"
)

// NewRoot returns the command "ticketing" with these commands below it. Report prints the errors that it returns.
func NewRoot(p *Program, commands ...*cobra.Command) *cobra.Command {
	root := &cobra.Command{
		Use:           "ticketing",
		Short:         "Lock server with leases, ordered waiters and fencing tokens",
		SilenceErrors: true,
		SilenceUsage:  true,

		DisableSuggestions:         true, // Report adds them to its own message
		SuggestionsMinimumDistance: 2,
	}
	root.PersistentPreRun = func(cmd *cobra.Command, _ []string) {
		p.Hints = hintsFor(cmd, p.AllCommands)
		p.warnUnknownEnv(cmd)
	}
	root.SetIn(p.Stdin)
	root.SetOut(p.Stdout)
	root.SetErr(p.Stderr)
	root.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error { return UsageFault(cmd, ExplainFlagError(cmd.Flags(), err)) })
	root.AddCommand(commands...)
	return root
}

// adminMark is the annotation of the commands that manage a server or a cluster.
const adminMark = "admin"

// MarkAsAdmin lists cmd among the commands that have exitcode.OfAdmin.
func MarkAsAdmin(cmd *cobra.Command) {
	if cmd.Annotations == nil {
		cmd.Annotations = map[string]string{}
	}
	cmd.Annotations[adminMark] = "true"
}

// IsAdmin reports whether MarkAsAdmin was called for cmd.
func IsAdmin(cmd *cobra.Command) bool { return cmd.Annotations[adminMark] != "" }

// ShortPath returns the path of a command without the program's name.
func ShortPath(cmd *cobra.Command) string {
	_, path, _ := strings.Cut(cmd.CommandPath(), " ")
	return path
}
