package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/ticketing-io/ticketing/core/config"
)

const commandsDoc = "../../docs/COMMANDS.md"

func document(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// The index, the exit codes and the variables in docs/COMMANDS.md are generated. -update writes them.
func TestGeneratedListsOfTheCommands(t *testing.T) {
	root := newRoot(newTestProgram())
	current := document(t, commandsDoc)
	want := current
	for name, text := range map[string]string{
		"commands":    commandIndex(root),
		"exit codes":  exitCodeMarkdown(root),
		"environment": environmentMarkdown(root),
	} {
		begin, end := "<!-- generated: "+name+" -->\n", "<!-- end -->\n"
		before, rest, _ := strings.Cut(want, begin)
		old, after, found := strings.Cut(rest, end)
		if !found {
			t.Fatalf("COMMANDS.md lacks the markers of the list %q", name)
		}
		text = "\n" + text + "\n"
		if old != text && !*update {
			t.Errorf("COMMANDS.md: the list %q is outdated (run go test -update to update it); want:\n%s", name, text)
		}
		want = before + begin + text + end + after
	}
	if *update && want != current {
		if err := os.WriteFile(commandsDoc, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

func commandIndex(root *cobra.Command) string {
	table := "| group | command | description |\n| --- | --- | --- |\n"
	for _, group := range root.Groups() {
		title := strings.TrimSuffix(group.Title, ":")
		for _, cmd := range root.Commands() {
			if cmd.GroupID == group.ID && !cmd.Hidden {
				table += fmt.Sprintf("| %s | [`%s`](#%[2]s) | %s |\n", title, cmd.Name(), cmd.Short)
				title = ""
			}
		}
	}
	return table + "| | [`completion`, `help`](#completion-and-help) | Print a completion script, or the help |\n"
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

// docs/COMMANDS.md describes all commands and flags. The settings of serve are only in docs/SETTINGS.md,
// which core/config generates.
func TestCommandsAreDocumented(t *testing.T) {
	doc := document(t, commandsDoc)
	for name, cmd := range commands() {
		if !cmd.Runnable() || name == "completion" || name == "help" {
			continue
		}
		if !strings.Contains(doc, "\n"+headingOf(name)) {
			t.Errorf("COMMANDS.md: missing the heading of the command %s", name)
		}
		section := sectionOf(doc, headingOf(strings.Fields(name)[0]))
		for heading, flag := range sharedFlags {
			if hasFlag(flag)(cmd) {
				section += sectionOf(doc, headingOf(heading))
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
	for _, k := range config.Keys() {
		if strings.Contains(sectionOf(doc, "## serve\n"), "\n| `--"+k.Flag) {
			t.Errorf("COMMANDS.md describes the setting %s, which belongs only in SETTINGS.md", k.Name)
		}
	}
}

// sharedFlags maps each section about shared flags to one of them.
var sharedFlags = map[string]string{"Client flags": "addr", "Admin flags": "credential-file"}

// headingOf returns the heading of a command or of shared flags. That of a subcommand is one level deeper.
func headingOf(name string) string {
	isSubcommand := strings.Contains(name, " ") && sharedFlags[name] == ""
	if isSubcommand {
		return "### " + name + "\n"
	}
	return "## " + name + "\n"
}

// The reverse of TestCommandsAreDocumented: each command and flag in docs/COMMANDS.md exists, and has that default.
func TestDocumentedCommandsExist(t *testing.T) {
	all := commands()
	var section string
	var described []*cobra.Command
	rows := 0
	for line := range strings.Lines(document(t, commandsDoc)) {
		if strings.HasPrefix(line, "##") {
			section = strings.TrimSpace(strings.TrimLeft(line, "#"))
			described = commandsOfSection(all, section)
			namesCommand := section == strings.ToLower(section) && section != "completion and help"
			if namesCommand && all[section] == nil {
				t.Errorf("COMMANDS.md has a section for %q, which is not a command", section)
			}
		}
		if !strings.HasPrefix(line, "| `--") || described == nil {
			continue
		}
		rows++
		firstCell := strings.Split(line, "|")[1]
		for _, name := range longFlag.FindAllString(firstCell, -1) {
			i := slices.IndexFunc(described, hasFlag(name[2:]))
			if i < 0 {
				t.Errorf("COMMANDS.md: %s has no flag %s", section, name)
				continue
			}
			value := numericDefault(described[i].Flag(name[2:]))
			if value != "" && !regexp.MustCompile(`\b`+value+`\b`).MatchString(line) {
				t.Errorf("COMMANDS.md: %s %s lacks its default %s", section, name, value)
			}
		}
	}
	if rows < 100 {
		t.Errorf("found only %d rows of flags, want at least 100", rows)
	}
}

// commandsOfSection returns the commands that a section of docs/COMMANDS.md is about, the most general first.
func commandsOfSection(all map[string]*cobra.Command, section string) (found []*cobra.Command) {
	if all[section] != nil {
		return append([]*cobra.Command{all[section]}, all[section].Commands()...)
	}
	for _, cmd := range all {
		if sharedFlags[section] != "" && hasFlag(sharedFlags[section])(cmd) {
			found = append(found, cmd)
		}
	}
	return found
}

// numericDefault returns a flag's default as people write it, or "" unless it is a number or duration above zero.
func numericDefault(f *pflag.Flag) string {
	if regexp.MustCompile(`^[1-9]\d*$`).MatchString(f.DefValue) {
		return f.DefValue
	}
	d, err := time.ParseDuration(f.DefValue)
	if err != nil || d == 0 {
		return ""
	}
	return regexp.MustCompile(`([hm])(0m)?0s$`).ReplaceAllString(f.DefValue, "$1")
}

// A command's own help has the table of exit codes that the topic and docs/COMMANDS.md give for it.
func TestHelpAgreesAboutExitCodes(t *testing.T) {
	tables := exitCodeTables(newRoot(newTestProgram()))
	for name, cmd := range commands() {
		if !strings.Contains(cmd.Long, "Exit codes:") {
			continue
		}
		covers := func(listed string) bool { return strings.HasPrefix(name+" ", listed+" ") }
		i := slices.IndexFunc(tables, func(table exitCodeTable) bool {
			return table.commands == nil || slices.ContainsFunc(table.commands, covers)
		})
		if !strings.Contains(cmd.Long, exitCodeLines(tables[i].codes)) {
			t.Errorf("the help of %s has other exit codes than \"ticketing help exit-codes\"", name)
		}
	}
}

func TestTroubleshootingHasEachExitCode(t *testing.T) {
	var documented []string
	for line := range strings.Lines(sectionOf(document(t, "../../docs/troubleshooting.md"), "## Exit codes\n")) {
		row := regexp.MustCompile(`^\| (\d\S*) \|`).FindStringSubmatch(line)
		if row != nil {
			documented = append(documented, row[1])
		}
	}
	var want []string
	for _, table := range exitCodeTables(newRoot(newTestProgram())) {
		for _, c := range table.codes {
			if c.code != "0" && c.code != "0-255" {
				want = append(want, c.code)
			}
		}
	}
	slices.Sort(documented)
	slices.Sort(want)
	if want = slices.Compact(want); !slices.Equal(documented, want) {
		t.Errorf("troubleshooting.md has rows for the exit codes %v, want %v", documented, want)
	}
}

// Each variable that the commands' source names is in "ticketing help environment", or is a setting of serve.
func TestHelpHasEachVariable(t *testing.T) {
	listed := append(knownEnv(), "SUDO_USER") // sudo sets it, not the user
	for _, table := range envTables(newRoot(newTestProgram())) {
		for _, v := range table.variables {
			listed = append(listed, v.name)
		}
	}
	variable := regexp.MustCompile(`"(TICKETING_[A-Z_]*[A-Z])[="]|[eE]nv\("([A-Z_]+)"\)`)
	files, _ := filepath.Glob("*.go")
	found := 0
	for _, file := range files {
		if strings.HasSuffix(file, "_test.go") {
			continue
		}
		for _, match := range variable.FindAllStringSubmatch(document(t, file), -1) {
			found++
			if name := match[1] + match[2]; !slices.Contains(listed, name) {
				t.Errorf("%s uses %s: add it to a list of envTables", file, name)
			}
		}
	}
	if found < 20 {
		t.Errorf("found only %d variables, want at least 20", found)
	}
}

// Each TICKETING_ variable in the documents and in the help exists. A name that ends in "_" stands for several.
func TestDocumentedVariablesExist(t *testing.T) {
	known := append(knownEnv(), "TICKETING_UID", "TICKETING_GID", "TICKETING_TEST_") // see foreignEnv
	for source, text := range manual(t) {
		for _, name := range regexp.MustCompile(`\bTICKETING_[A-Z_]*`).FindAllString(text, -1) {
			exists := slices.ContainsFunc(known, func(k string) bool {
				return k == name || strings.HasSuffix(name, "_") && strings.HasPrefix(k, name)
			})
			if !exists {
				t.Errorf("%s: unknown variable %s", source, name)
			}
		}
	}
}

// manual returns the Markdown documents by file name, and the help of each command, with its examples as a
// block of code.
func manual(t *testing.T) map[string]string {
	texts := map[string]string{}
	for _, pattern := range []string{"*.md", "docs/*.md", "dashboards/*.md", "clients/*/README.md", "*/DESIGN.md", "*/*/DESIGN.md"} {
		files, err := filepath.Glob("../../" + pattern)
		if err != nil || len(files) == 0 {
			t.Fatalf("%s: got %d documents: %v", pattern, len(files), err)
		}
		for _, file := range files {
			texts[file] = document(t, file)
		}
	}
	for name, cmd := range commands() {
		quoted := strings.ReplaceAll(cmd.Long, `"`, "`") // the help quotes commands
		texts["help of "+name] = quoted + "\n" + cmd.Flags().FlagUsages() + "\n```\n" + cmd.Example + "\n```\n"
	}
	return texts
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
