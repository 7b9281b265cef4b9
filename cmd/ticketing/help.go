package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// This file has the help topics. Their lists of commands come from the commands themselves, and the same
// lists are in docs/COMMANDS.md.

// adminMark is the annotation of the commands that manage a server or a cluster.
const adminMark = "admin"

// markAsAdmin lists cmd among the commands that have adminExitCodes.
func markAsAdmin(cmd *cobra.Command) {
	if cmd.Annotations == nil {
		cmd.Annotations = map[string]string{}
	}
	cmd.Annotations[adminMark] = "true"
}

func isAdmin(cmd *cobra.Command) bool { return cmd.Annotations[adminMark] != "" }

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

// listWidth is the length at which a list in the help continues on the next line.
const listWidth = 100

// wrappedList joins names with commas, in lines that begin with indent.
func wrappedList(indent string, names []string) string {
	var lines []string
	for _, name := range names {
		last := len(lines) - 1
		fits := last >= 0 && len(lines[last]+", "+name) < listWidth
		if fits {
			lines[last] += ", " + name
		} else {
			lines = append(lines, indent+name)
		}
	}
	return strings.Join(lines, ",\n")
}

// exitCodeTable has the exit codes of some commands. Without commands, it is the table of all others.
type exitCodeTable struct {
	commands []string
	codes    []exitCode
}

func exitCodeTables(root *cobra.Command) []exitCodeTable {
	return []exitCodeTable{
		{[]string{"run"}, runExitCodes},
		{commandsWhere(root, isAdmin), adminExitCodes},
		{[]string{"apply"}, applyExitCodes},
		{[]string{"support"}, supportExitCodes},
		{nil, exitCodes},
	}
}

// exitCodesTopic returns the help topic "ticketing help exit-codes".
func exitCodesTopic(root *cobra.Command) *cobra.Command {
	var parts []string
	for _, table := range exitCodeTables(root) {
		title := "All other commands"
		if table.commands != nil {
			title = wrappedList("", table.commands)
		}
		parts = append(parts, title+":\n\n"+exitCodeLines(table.codes))
	}
	return &cobra.Command{Use: "exit-codes", Short: "Exit codes of all commands", Long: strings.Join(parts, "\n")}
}

// envVar is an environment variable with its description.
type envVar struct{ name, text string }

// envTable has the variables that some commands read or set.
type envTable struct {
	verb      string // "Read" or "Set"
	commands  []string
	variables []envVar
}

var traceEnv = []envVar{
	{"TRACEPARENT", "W3C trace context that the server's spans join"},
	{"TRACESTATE", "W3C trace state that goes with it"},
}

var zoneEnv = []envVar{
	{"CRON_TZ", "with --schedule: time zone, unless --zone is set"},
	{"TZ", "time zone, unless --zone or CRON_TZ applies"},
}

var credentialsEnv = []envVar{{credentialsFileEnv, "the server's file of admin credentials"}}

func envTables(root *cobra.Command) []envTable {
	return []envTable{
		{"Read", commandsWhere(root, hasFlag("addr")), clientEnv},
		{"Read", []string{"acquire", "release", "run"}, traceEnv},
		{"Read", commandsWhere(root, hasFlag("zone")), zoneEnv},
		{"Set", []string{"run"}, jobEnv},
		{"Read", commandsWhere(root, hasFlag("credential-file")), adminEnv},
		{"Read", []string{"admin credential"}, credentialsEnv},
	}
}

// environmentTopic returns the help topic "ticketing help environment".
func environmentTopic(root *cobra.Command) *cobra.Command {
	var b strings.Builder
	b.WriteString("A flag overrides its variable. serve has a variable for each setting: see \"ticketing serve --help\".\n")
	for _, table := range envTables(root) {
		fmt.Fprintf(&b, "\n%s by %s:\n\n", table.verb, wrappedList("", table.commands))
		width := 0
		for _, v := range table.variables {
			width = max(width, len(v.name))
		}
		for _, v := range table.variables {
			fmt.Fprintf(&b, "  %-*s  %s\n", width, v.name, v.text)
		}
	}
	return &cobra.Command{Use: "environment", Short: "Environment variables", Long: b.String()}
}
