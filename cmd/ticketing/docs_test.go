package main

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/ticketing-io/ticketing/core/config"
)

const commandsDoc = "../../docs/COMMANDS.md"

// docs/COMMANDS.md describes all commands, flags, exit codes and environment variables. The settings of
// serve are only in docs/SETTINGS.md, which core/config generates.
func TestCommandsAreDocumented(t *testing.T) {
	data, err := os.ReadFile(commandsDoc)
	if err != nil {
		t.Fatal(err)
	}
	doc := string(data)
	needs := func(what, text string) {
		t.Helper()
		if !strings.Contains(doc, text) {
			t.Errorf("COMMANDS.md: missing %s:\n%s", what, text)
		}
	}
	for name, cmd := range commands() {
		if !cmd.Runnable() || name == "completion" || name == "help" {
			continue
		}
		heading, chapter := "## "+name+"\n", "## "+strings.Fields(name)[0]+"\n"
		if strings.Contains(name, " ") {
			heading = "#" + heading // one level deeper
		}
		needs("the command "+name, "\n"+heading)
		needs("an entry in the index", fmt.Sprintf("[`%s`](#%[1]s)", strings.Fields(name)[0]))
		section := sectionOf(doc, chapter)
		for shared, flag := range map[string]string{"Client": "addr", "Admin": "credential-file"} {
			if cmd.Flags().Lookup(flag) != nil {
				section += sectionOf(doc, "## "+shared+" flags\n")
			}
		}
		visibleFlags(cmd, func(f *pflag.Flag) {
			if name == "serve" && isSetting(f.Name) {
				return
			}
			if !strings.Contains(section, "`--"+f.Name) {
				t.Errorf("COMMANDS.md: missing flag --%s in the section of %s", f.Name, name)
			}
		})
	}
	for _, codes := range [][]exitCode{exitCodes, adminExitCodes, runExitCodes} {
		for _, c := range codes {
			needs("exit code "+c.code, fmt.Sprintf("| %s | %s |\n", c.code, c.text))
		}
	}
	for _, v := range slices.Concat(clientEnv, adminEnv, jobEnv) {
		needs("the variable "+v.name, "`"+v.name+"`")
	}
	needs("a link to the settings", "](SETTINGS.md)")
	for _, k := range config.Keys() {
		if strings.Contains(sectionOf(doc, "## serve\n"), "\n| `--"+k.Flag) {
			t.Errorf("COMMANDS.md describes the setting %s, which belongs only in SETTINGS.md", k.Name)
		}
	}
}

// isSetting reports whether a flag of serve is a setting.
func isSetting(flag string) bool {
	return slices.ContainsFunc(config.Keys(), func(k config.Key) bool { return k.Flag == flag })
}

func visibleFlags(cmd *cobra.Command, visit func(*pflag.Flag)) {
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden && f.Name != "help" {
			visit(f)
		}
	})
}

// sectionOf returns the text between a heading and the next heading of level 2.
func sectionOf(doc, heading string) string {
	_, rest, _ := strings.Cut(doc, "\n"+heading)
	section, _, _ := strings.Cut(rest, "\n## ")
	return section
}
