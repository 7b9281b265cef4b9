package main

import (
	"embed"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/admincli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/help"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/lockcli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/settings"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/deploycmd"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/repaircmd"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/runcmd"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/servecmd"
)

// helpTexts are the source of the help, the man pages and docs/reference/COMMANDS.md. DESIGN.md describes their format.
//
//go:embed help/*.md
var helpTexts embed.FS

// fullReference returns the manual's page about the commands. They get no environment, because anybody can read that page.
func fullReference() string {
	root := newRoot(&cli.Program{Installed: settings.InstalledFile})
	return newBook(root).FullReference()
}

// addHelp adds the topics, and makes all commands print their help from helpTexts. It builds no text: that waits
// until somebody asks for help.
func addHelp(root *cobra.Command) {
	root.AddCommand(
		&cobra.Command{Use: "client-flags", Short: "Client flags"},
		&cobra.Command{Use: "admin-flags", Short: "Admin flags"},
		&cobra.Command{Use: "exit-codes", Short: "Exit codes"},
		&cobra.Command{Use: "environment", Short: "Environment variables"},
	)
	root.SetHelpFunc(func(cmd *cobra.Command, _ []string) {
		book := newBook(root)
		byHelpCommand := cmd.CalledAs() == "" // with --help, cobra calls cmd itself
		if byHelpCommand {
			fmt.Fprint(cmd.OutOrStdout(), book.Full(cmd))
		} else {
			fmt.Fprint(cmd.OutOrStdout(), book.Short(cmd))
		}
	})
	root.SetUsageFunc(func(cmd *cobra.Command) error { // cobra shows it for an unknown topic
		_, err := fmt.Fprint(cmd.OutOrStderr(), newBook(root).Short(cmd))
		return err
	})
}

// helpForMeant returns the arguments of "ticketing help". If they name a likely guess, it says so and corrects them.
func helpForMeant(p *cli.Program, args []string) []string {
	meant := cli.MeantCommand(args[1:])
	if meant == "" {
		return args
	}
	fmt.Fprintf(p.Stderr, "There is no such command, so this is the help of \"ticketing %s\".\n\n", meant)
	return strings.Fields("help " + meant)
}

// newBook reads helpTexts, and fills in the lists and values that the program knows.
func newBook(root *cobra.Command) *help.Book {
	clientSet := flagsOf(new(lockcli.Flags).Add)
	adminSet := flagsOf(new(admincli.Flags).Add)
	settingSet := flagsOf(func(cmd *cobra.Command) { servecmd.AddKeyFlags(cmd.Flags()) })
	common := flagsOf(func(cmd *cobra.Command) {
		cli.JSONFlag(cmd, new(bool))
		admincli.ReasonFlag(cmd)
		new(deploycmd.ChangeFlags).Register(cmd)
	})

	known := strings.NewReplacer(
		"{{client flags}}", help.FlagList(clientSet),
		"{{admin flags}}", help.FlagList(adminSet),
		"{{common flags}}", help.FlagList(common),
		"{{exit codes}}", help.AllExitCodes(root),
		"{{exit codes of run}}", help.ExitCodeList(exitcode.OfRun),
		"{{exit codes of apply}}", help.ExitCodeList(exitcode.OfApply),
		"{{exit codes of support}}", help.ExitCodeList(exitcode.OfSupport),
		"{{environment}}", help.AllVariables(root),
		"{{variables of a job}}", help.VariableList(cli.JobEnv),
		"{{stop times}}", runcmd.StopTimes(),
		"{{reloaded settings}}", help.CodeList(servecmd.ReloadedSettings()),
		"{{default address}}", lockcli.DefaultAddr,
		"{{installed config}}", settings.InstalledFile,
		"{{grace period}}", repaircmd.GracePeriod,
	)
	text := func(name string) string {
		data, err := helpTexts.ReadFile("help/" + name)
		if err != nil {
			panic(err) // the files are part of the program
		}
		return known.Replace(string(data))
	}

	return help.New(root, []help.Chapter{
		{Title: "Jobs", Text: text("jobs.md")},
		{Title: "Locks", Text: text("locks.md")},
		{Title: "Inspect", Text: text("inspect.md")},
		{Title: "Serve", Text: text("serve.md")},
		{Title: "Deploy", Text: text("deploy.md")},
		{Title: "Repair", Text: text("repair.md"), Brief: true},
		{Title: "Tools", Text: text("tools.md"), Brief: true},
		{Text: text("topics.md")},
	}, []help.SharedFlags{
		{Flags: clientSet, Word: "CLIENT-FLAGS", Topic: "client-flags"},
		{Flags: adminSet, Word: "ADMIN-FLAGS", Topic: "admin-flags"},
		{Flags: settingSet, Word: "SETTINGS"},
		{Flags: common},
	})
}

// flagsOf returns the flags that add gives to a command.
func flagsOf(add func(*cobra.Command)) *pflag.FlagSet {
	cmd := new(cobra.Command)
	add(cmd)
	return cmd.Flags()
}
