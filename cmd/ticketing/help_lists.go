package main

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/help"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/job"
)

// This file makes the lists in the help from the tables that the program itself uses.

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

func codeList(names []string) string { return "`" + strings.Join(names, "`, `") + "`" }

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

func exitCodeList(codes []exitCode) string {
	var lines []string
	for _, c := range codes {
		lines = append(lines, help.Definition(c.code, c.text))
	}
	return strings.Join(lines, "\n")
}

func allExitCodes(root *cobra.Command) string {
	var parts []string
	for _, table := range exitCodeTables(root) {
		title := "All other commands"
		if table.commands != nil {
			title = codeList(table.commands)
		}
		parts = append(parts, title+":", exitCodeList(table.codes))
	}
	return strings.Join(parts, "\n\n")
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

func variableList(variables []envVar) string {
	var lines []string
	for _, v := range variables {
		lines = append(lines, help.Definition(v.name, v.text))
	}
	return strings.Join(lines, "\n")
}

func allVariables(root *cobra.Command) string {
	var parts []string
	for _, table := range envTables(root) {
		parts = append(parts, table.verb+" by "+codeList(table.commands)+":", variableList(table.variables))
	}
	return strings.Join(parts, "\n\n")
}

// stopTimes lists for some leases when run signals its command if no server answers.
func stopTimes() string {
	var lines []string
	for _, lease := range []time.Duration{time.Second, 5 * time.Second, client.DefaultHoldLease, time.Minute, maxLease} {
		plan := job.PlanFor(lease, defaultKillAfter)
		text := fmt.Sprintf("TERM %s before, KILL %s before", plan.Term, plan.Kill)
		lines = append(lines, help.Definition(fmt.Sprintf("--lease %.0fs", lease.Seconds()), text))
	}
	return strings.Join(lines, "\n")
}
