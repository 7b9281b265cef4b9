package main

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/ticketing-io/ticketing/core/config"
)

const commandsDoc = "../../docs/COMMANDS.md"

// generatedList matches a list of docs/COMMANDS.md with its markers. Its group is the list's name.
var generatedList = regexp.MustCompile(`(?s)<!-- generated: (.+?) -->\n.*?<!-- end -->\n`)

// The index, the flags, the exit codes and the variables in docs/COMMANDS.md are generated. -update writes them.
func TestGeneratedListsOfTheCommands(t *testing.T) {
	root := newRoot(newTestProgram())
	lists := flagTables()
	lists["commands"] = commandIndex(root)
	lists["exit codes"] = exitCodeMarkdown(root)
	lists["environment"] = environmentMarkdown(root)

	updated := generatedList.ReplaceAllStringFunc(document(t, commandsDoc), func(old string) string {
		name := generatedList.FindStringSubmatch(old)[1]
		text, exists := lists[name]
		if !exists {
			t.Errorf("COMMANDS.md: remove the list %q, which the program doesn't have", name)
			return old
		}
		delete(lists, name)

		want := fmt.Sprintf("<!-- generated: %s -->\n\n%s\n<!-- end -->\n", name, text)
		if old != want && !*update {
			t.Errorf("COMMANDS.md: the list %q is outdated (run go test -update to update it); want:\n%s", name, text)
		}
		return want
	})
	for name := range lists {
		t.Errorf("COMMANDS.md: add the lines <!-- generated: %s --> and <!-- end -->, and run go test -update", name)
	}

	if *update {
		if err := os.WriteFile(commandsDoc, []byte(updated), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// commandIndex links to each command and subcommand. So the check of links finds one that has no section.
func commandIndex(root *cobra.Command) string {
	table := "| group | command | description | subcommands |\n| --- | --- | --- | --- |\n"
	for _, group := range root.Groups() {
		title := strings.TrimSuffix(group.Title, ":")
		for _, cmd := range root.Commands() {
			if cmd.GroupID == group.ID && !cmd.Hidden {
				below := strings.Join(subcommandLinks(cmd, cmd), ", ")
				table += fmt.Sprintf("| %s | [`%s`](#%[2]s) | %s | %s |\n", title, cmd.Name(), cmd.Short, below)
				title = ""
			}
		}
	}
	return table + "| | [`completion`, `help`](#completion-and-help) | Print a completion script, or the help | |\n"
}

func subcommandLinks(top, parent *cobra.Command) (links []string) {
	for _, cmd := range parent.Commands() {
		switch {
		case cmd.Hidden:
		case cmd.HasSubCommands():
			links = append(links, subcommandLinks(top, cmd)...)
		default:
			name := strings.TrimPrefix(cmd.CommandPath(), top.CommandPath()+" ")
			anchor := strings.ReplaceAll(top.Name()+" "+name, " ", "-")
			links = append(links, fmt.Sprintf("[%s](#%s)", name, anchor))
		}
	}
	return links
}

// sharedFlags add the flags that many commands have. Each group has one table.
var sharedFlags = map[string]func(*cobra.Command){
	"client flags": new(clientFlags).add,
	"bundle flags": new(changeFlags).register,
	"admin flags": func(cmd *cobra.Command) {
		new(remoteFlags).add(cmd)
		jsonFlag(cmd, new(bool))
		reasonFlag(cmd)
	},
}

// flagTables returns a table for each group of shared flags, and for each command with further flags.
func flagTables() map[string]string {
	const head = "| flag | description |\n| --- | --- |\n"
	tables := map[string]string{}
	var shared []string
	for name, add := range sharedFlags {
		cmd := new(cobra.Command)
		add(cmd)
		rows := flagRows(cmd)
		tables[name] = head + strings.Join(rows, "")
		shared = append(shared, rows...)
	}

	for name, cmd := range commands() {
		rows := slices.DeleteFunc(flagRows(cmd), func(row string) bool { return slices.Contains(shared, row) })
		if len(rows) > 0 {
			tables["flags of "+name] = head + strings.Join(rows, "")
		}
	}
	return tables
}

// flagRows returns a command's flags as its help shows them, in the order of their definition. The settings of serve
// are only in docs/SETTINGS.md, which core/config generates.
func flagRows(cmd *cobra.Command) (rows []string) {
	flags := cmd.Flags()
	flags.SortFlags = false
	flags.VisitAll(func(f *pflag.Flag) {
		isSetting := cmd.Name() == "serve" && slices.ContainsFunc(config.Keys(), func(k config.Key) bool { return k.Flag == f.Name })
		if f.Hidden || f.Name == "help" || isSetting {
			return
		}
		alone := pflag.NewFlagSet("", pflag.ContinueOnError)
		alone.AddFlag(f)
		syntax, text, _ := strings.Cut(strings.TrimSpace(alone.FlagUsages()), "  ")
		text = longFlag.ReplaceAllString(strings.TrimSpace(text), "`$0`")
		rows = append(rows, fmt.Sprintf("| `%s` | %s |\n", syntax, text))
	})
	return rows
}

func codeList(names []string) string { return "`" + strings.Join(names, "`, `") + "`" }

func exitCodeMarkdown(root *cobra.Command) string {
	var parts []string
	for _, table := range exitCodeTables(root) {
		text := "All other commands"
		if table.commands != nil {
			text = codeList(table.commands)
		}
		text += ":\n\n| code | meaning |\n| --- | --- |\n"
		for _, c := range table.codes {
			text += fmt.Sprintf("| %s | %s |\n", c.code, c.text)
		}
		parts = append(parts, text)
	}
	return strings.Join(parts, "\n")
}

func environmentMarkdown(root *cobra.Command) string {
	var parts []string
	for _, table := range envTables(root) {
		text := fmt.Sprintf("%s by %s:\n\n| variable | meaning |\n| --- | --- |\n", table.verb, codeList(table.commands))
		for _, v := range table.variables {
			text += fmt.Sprintf("| `%s` | %s |\n", v.name, v.text)
		}
		parts = append(parts, text)
	}
	return strings.Join(parts, "\n")
}
