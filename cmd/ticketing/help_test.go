package main

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/help"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
)

// commands returns all commands that are not hidden, by name without "ticketing".
func commands() map[string]*cobra.Command {
	root := newRoot(clitest.NewProgram())
	root.InitDefaultHelpCmd()
	root.InitDefaultCompletionCmd()
	all := map[string]*cobra.Command{}
	for _, cmd := range root.Commands() {
		if cmd.Hidden {
			continue
		}
		all[cmd.Name()] = cmd
		if cmd.Name() != "completion" { // cobra creates its subcommands
			addBelow(all, cmd.Name(), cmd)
		}
	}
	return all
}

func addBelow(all map[string]*cobra.Command, name string, cmd *cobra.Command) {
	for _, below := range cmd.Commands() {
		if below.Hidden {
			continue
		}
		all[name+" "+below.Name()] = below
		addBelow(all, name+" "+below.Name(), below)
	}
}

// helpOf returns what a command line prints that asks for help.
func helpOf(t *testing.T, line string) string {
	t.Helper()
	r := inProcess(t, strings.Fields(line)...)
	if r.Code != exitcode.OK || r.Stderr != "" {
		t.Fatalf("%s: %v", line, r)
	}
	return r.Stdout
}

func TestCommandsPageIsGenerated(t *testing.T) {
	const file = "docs/reference/COMMANDS.md"
	want := newBook(newRoot(clitest.NewProgram())).Reference()
	if *clitest.Update {
		if err := os.WriteFile(clitest.Path(file), []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}

	if clitest.Document(t, file) != want {
		t.Error("COMMANDS.md differs from its source: edit cmd/ticketing/help, and run go test -update")
	}
}

// These show each element of the layout. What the other commands say can be read in help/.
func TestLayoutOfTheHelp(t *testing.T) {
	for name, line := range map[string]string{
		"ticketing": "--help", "run": "run --help", "snapshot": "snapshot -h", "recover-full": "help recover",
	} {
		clitest.Golden(t, "help/"+name, helpOf(t, line))
	}
}

func TestHelpFitsAScreen(t *testing.T) {
	const maxLines, columns = 50, 80
	for _, line := range []string{"--help", "run --help"} {
		rows := 0
		for text := range strings.Lines(helpOf(t, line)) {
			length := utf8.RuneCountInString(strings.TrimSuffix(text, "\n"))
			rows += max(1, (length+columns-1)/columns)
		}
		if rows > maxLines {
			t.Errorf("%s takes %d lines of %d columns, want at most %d", line, rows, columns, maxLines)
		}
	}
	if !strings.Contains(strings.ReplaceAll(helpOf(t, "run --help"), "\n", " "), "A job can run twice") {
		t.Error("run --help lacks the warning that a job can run twice")
	}
}

func TestEveryCommandHasItsHelp(t *testing.T) {
	reference := newBook(newRoot(clitest.NewProgram())).Reference()
	for name, cmd := range commands() {
		short, full := helpOf(t, name+" --help"), helpOf(t, "help "+name)
		isTopic := cmd.IsAdditionalHelpTopicCommand()
		isComplete := strings.HasPrefix(short, "Usage:\n  ticketing "+name) && strings.Contains(short, "\nExamples:\n")
		if !isTopic && !isComplete {
			t.Errorf("%s needs an entry with examples in help/:\n%s", name, short)
		}
		checkLinks(t, name, short)
		checkLinks(t, name, full)

		cmd.Flags().VisitAll(func(f *pflag.Flag) {
			if !f.Hidden && !strings.Contains(full, "\n  --"+f.Name) {
				t.Errorf("help %s lacks --%s", name, f.Name)
			}
		})
		for line := range strings.Lines(short + full) {
			if utf8.RuneCountInString(line) > help.Width+len("\n") {
				t.Errorf("the help of %s has a line that is too long: %s", name, line)
			}
			if strings.Contains(line, "{{") || strings.Contains(line, "`") {
				t.Errorf("the help of %s has markup: %s", name, line)
			}
		}
		if !isTopic && !strings.Contains(reference, "# "+name+"\n") {
			t.Errorf("COMMANDS.md has no section for %s", name)
		}
	}
}

// A text about a command or a flag that doesn't exist, or below a misspelled heading, would be lost in silence.
func TestHelpTextsAreAllUsed(t *testing.T) {
	all := commands()
	files, _ := fs.Glob(os.DirFS(clitest.Path(".")), "cmd/ticketing/help/*.md")
	var cmd *cobra.Command
	var section string
	for _, file := range files {
		for line := range strings.SplitSeq(clitest.Document(t, file), "\n") {
			marker, text, _ := strings.Cut(line, " ")
			switch {
			case marker == "#":
				cmd, section = all[text], ""
				if cmd == nil && text != "ticketing" {
					t.Fatalf("%s: unknown command %q", file, text)
				}
			case marker == "##":
				section = text
				if !slices.Contains([]string{"Examples", "Flags", "Rules", "Details"}, text) {
					t.Errorf("%s: unknown section %q", file, text)
				}
			case marker == "-" && section == "Flags":
				_, patterns, _ := strings.Cut(text, ": ")
				for pattern := range strings.FieldsSeq(patterns) {
					if !hasFlagLike(cmd, pattern) {
						t.Errorf("%s: %s has no flag %s", file, cmd.CommandPath(), pattern)
					}
				}
			}
		}
	}
}

func hasFlagLike(cmd *cobra.Command, pattern string) (found bool) {
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		matches, _ := path.Match(pattern, f.Name)
		found = found || matches
	})
	return found
}

var (
	manualPage  = regexp.MustCompile(`(\S+\.md)(?:#(\S+))?`)
	headingLine = regexp.MustCompile(`\n#+ (.*)`)
	punctuation = regexp.MustCompile(`[^\w -]`)
)

// checkLinks checks that a help text links to the manual, and that the pages and their headings exist.
func checkLinks(t *testing.T, name, text string) {
	t.Helper()
	_, pages, _ := strings.Cut(text, "\nManual")
	links := manualPage.FindAllStringSubmatch(pages, -1)
	if len(links) == 0 {
		t.Errorf("the help of %s doesn't link to the manual", name)
	}
	for _, link := range links {
		target, page, anchor := link[0], link[1], link[2]
		headings := headingLine.FindAllStringSubmatch(clitest.Document(t, "docs/"+page), -1)
		exists := slices.ContainsFunc(headings, func(heading []string) bool {
			words := punctuation.ReplaceAllString(strings.ToLower(heading[1]), "")
			return strings.ReplaceAll(words, " ", "-") == anchor
		})
		if anchor != "" && !exists {
			t.Errorf("the help of %s has the dead link %s", name, target)
		}
	}
}

// The installers of bundles, also those that releases have made, search the help to learn what a program can do.
func TestHelpHasWhatInstallersLookFor(t *testing.T) {
	for line, want := range map[string]string{
		"run --help": "--client-file", "serve --help": "allow-apply", "generate merge --help": "generate merge",
	} {
		if !strings.Contains(helpOf(t, line), want) {
			t.Errorf("%s lacks %q", line, want)
		}
	}
	if !strings.Contains(helpOf(t, "generate merge --help"), "--replace") {
		t.Error("install.sh would take this program for one that refuses nothing")
	}
}

// The package has no manual, so the man page must explain run and its exit codes.
func TestManPages(t *testing.T) {
	pages := map[string]string{}
	for _, page := range newBook(newRoot(clitest.NewProgram())).ManPages() {
		pages[page.Name] = page.Markdown
	}
	for name := range commands() {
		if pages["ticketing-"+strings.ReplaceAll(name, " ", "-")] == "" {
			t.Errorf("%s has no man page", name)
		}
	}

	wanted := []string{"A job can run twice", "one host runs the job", "`--client-file FILE`", "`TICKETING_FENCE`"}
	for _, c := range exitcode.OfRun {
		wanted = append(wanted, "`"+c.Code+"`\n: "+c.Text)
	}
	for _, want := range wanted {
		if !strings.Contains(pages["ticketing-run"], want) {
			t.Errorf("the man page of run lacks %q", want)
		}
	}
}

func TestCompletionScripts(t *testing.T) {
	for _, shell := range []string{"bash", "zsh", "fish", "powershell"} {
		r := inProcess(t, "completion", shell)
		if r.Code != exitcode.OK || !strings.Contains(r.Stdout, "ticketing") {
			t.Errorf("completion %s: exit code %d, %d bytes", shell, r.Code, len(r.Stdout))
		}

		text := helpOf(t, "completion "+shell+" --help") // cobra brings it
		if !strings.Contains(text, "\nFlags:\n") || !strings.Contains(text, "To load completions") {
			t.Errorf("the help of completion %s lacks its flags or how to install it:\n%s", shell, text)
		}
	}
}
