package help

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
)

// This file makes the lists in the help from the tables that the program itself uses.

// hasFlag returns a test for the commands that take a flag.
func hasFlag(name string) func(*cobra.Command) bool {
	return func(cmd *cobra.Command) bool { return cmd.Flags().Lookup(name) != nil }
}

// commandsWhere returns the names of the matching commands below parent. If all commands of a group match,
// it returns only the name of the group.
func commandsWhere(parent *cobra.Command, matches func(*cobra.Command) bool) (names []string) {
	for _, cmd := range parent.Commands() {
		switch {
		case cmd.Hidden:
		case allMatch(cmd, matches):
			names = append(names, cmd.Name())
		default:
			for _, name := range commandsWhere(cmd, matches) {
				names = append(names, cmd.Name()+" "+name)
			}
		}
	}
	return names
}

func allMatch(cmd *cobra.Command, matches func(*cobra.Command) bool) bool {
	if !cmd.HasSubCommands() {
		return matches(cmd)
	}
	return !slices.ContainsFunc(cmd.Commands(), func(sub *cobra.Command) bool { return !allMatch(sub, matches) })
}

// CodeList returns names as code, separated by commas.
func CodeList(names []string) string { return "`" + strings.Join(names, "`, `") + "`" }

// ExitCodeTable has the exit codes of some commands. Without commands, it is the table of all others.
type ExitCodeTable struct {
	commands []string
	Codes    []exitcode.Meaning
}

// ExitCodeTables returns the tables of all commands below root.
func ExitCodeTables(root *cobra.Command) []ExitCodeTable {
	return []ExitCodeTable{
		{[]string{"run"}, exitcode.OfRun},
		{commandsWhere(root, cli.IsAdmin), exitcode.OfAdmin},
		{[]string{"apply"}, exitcode.OfApply},
		{[]string{"support"}, exitcode.OfSupport},
		{nil, exitcode.OfOthers},
	}
}

// ExitCodeList returns a definition for each exit code.
func ExitCodeList(codes []exitcode.Meaning) string {
	var lines []string
	for _, c := range codes {
		lines = append(lines, Definition(c.Code, c.Text))
	}
	return strings.Join(lines, "\n")
}

// AllExitCodes returns the text of the topic exit-codes.
func AllExitCodes(root *cobra.Command) string {
	var parts []string
	for _, table := range ExitCodeTables(root) {
		title := "All other commands"
		if table.commands != nil {
			title = CodeList(table.commands)
		}
		parts = append(parts, title+":", ExitCodeList(table.Codes))
	}
	return strings.Join(parts, "\n\n")
}

// EnvTable has the variables that some commands read or set.
type EnvTable struct {
	verb      string // "Read" or "Set"
	commands  []string
	Variables []cli.EnvVar
}

// EnvTables returns the tables of all commands below root.
func EnvTables(root *cobra.Command) []EnvTable {
	return []EnvTable{
		{"Read", commandsWhere(root, hasFlag("addr")), cli.ClientEnv},
		{"Read", []string{"acquire", "release", "run"}, cli.TraceEnv},
		{"Read", commandsWhere(root, hasFlag("zone")), cli.ZoneEnv},
		{"Set", []string{"run"}, cli.JobEnv},
		{"Read", commandsWhere(root, hasFlag("credential-file")), cli.AdminEnv},
		{"Read", []string{"admin credential"}, cli.CredentialsEnv},
		{"Read", []string{"serve"}, cli.ServeEnv},
	}
}

// VariableList returns a definition for each variable.
func VariableList(variables []cli.EnvVar) string {
	var lines []string
	for _, v := range variables {
		lines = append(lines, Definition(v.Name, v.Text))
	}
	return strings.Join(lines, "\n")
}

// AllVariables returns the text of the topic environment.
func AllVariables(root *cobra.Command) string {
	var parts []string
	for _, table := range EnvTables(root) {
		parts = append(parts, table.verb+" by "+CodeList(table.commands)+":", VariableList(table.Variables))
	}
	return strings.Join(parts, "\n\n")
}
