package main

import (
	"fmt"
	"go/scanner"
	"go/token"
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
)

var (
	codeSpan = regexp.MustCompile("`([^`\n]+)`")
	// example matches a command line of the program, up to the end of its arguments.
	example  = regexp.MustCompile(`(?:^|[\s/("'=])ticketing ([a-z][^;|&#>)'"]*)`)
	word     = regexp.MustCompile(`^[a-z-]+$`)
	longFlag = regexp.MustCompile(`--[a-z][a-z-]*`)
)

// examples returns the command lines of ticketing in the code of a Markdown text, without the program's
// name.
func examples(text string) []string {
	var code []string
	fenced := false
	for line := range strings.Lines(strings.ReplaceAll(text, "\\\n", " ")) {
		switch {
		case strings.HasPrefix(line, "```"):
			fenced = !fenced
		case fenced, strings.HasPrefix(line, "    "):
			code = append(code, strings.TrimSpace(line))
		default:
			for _, m := range codeSpan.FindAllStringSubmatch(line, -1) {
				code = append(code, m[1])
			}
		}
	}
	var calls []string
	for _, line := range code {
		for _, m := range example.FindAllStringSubmatch(line, -1) {
			call, _, _ := strings.Cut(m[1]+" ", " -- ") // the command of run follows
			calls = append(calls, strings.TrimSpace(call))
		}
	}
	return calls
}

// faultOf returns an error text if the command or a flag of a command line doesn't exist.
func faultOf(all map[string]*cobra.Command, call string) string {
	words := strings.Fields(call)
	if !word.MatchString(words[0]) { // an error message, such as "ticketing acquire: …"
		return ""
	}
	name := words[0]
	for _, w := range words[1:] {
		if all[name+" "+w] == nil {
			break
		}
		name += " " + w
	}
	cmd := all[name]
	if cmd == nil {
		return "unknown command"
	}
	rest := words[len(strings.Fields(name)):]
	isGroup := cmd.HasSubCommands() && cmd.Args == nil
	hasSubcommand := len(rest) > 0 && word.MatchString(rest[0]) && !strings.HasPrefix(rest[0], "-")
	if isGroup && hasSubcommand {
		return "unknown subcommand " + rest[0]
	}
	for _, flag := range longFlag.FindAllString(call, -1) {
		if flag != "--help" && cmd.Flag(flag[2:]) == nil {
			return "unknown flag " + flag
		}
	}
	return ""
}

func TestCommandsAndFlagsInDocumentsExist(t *testing.T) {
	sample := "`ticketing run k --try -- ls --no-flag`, `ticketing lock`, `ticketing crontab add`\n\n" +
		"    T=$(./ticketing acquire k --tri); x\n    ticketing: no call\n"
	all := commands()
	var faults []string
	for _, call := range examples(sample) {
		faults = append(faults, faultOf(all, call))
	}
	if want := []string{"", "unknown command", "unknown subcommand add", "unknown flag --tri"}; !slices.Equal(faults, want) {
		t.Fatalf("faults of the sample: %q, want %q", faults, want)
	}
	checked := 0
	for source, text := range documentation(t) {
		for _, call := range examples(text) {
			checked++
			if fault := faultOf(all, call); fault != "" {
				t.Errorf("%s: %s: ticketing %s", source, fault, call)
			}
		}
	}
	if checked == 0 {
		t.Error("found no examples")
	}
}

// advice matches a command line that a message recommends: in quotes, or after a colon or a pipe.
var advice = regexp.MustCompile(`(?:.\\?"|: |\| )ticketing ([a-z][^;|&#>)'"\\.,` + "`" + `]*)`)

func TestCommandsAndFlagsInMessagesExist(t *testing.T) {
	all := commands()
	checked := 0
	for file, literals := range stringLiterals(t) {
		for _, literal := range literals {
			for _, m := range advice.FindAllStringSubmatch(literal, -1) {
				checked++
				call, _, _ := strings.Cut(m[1]+" ", " -- ") // the command of run follows
				if fault := faultOf(all, call); fault != "" {
					t.Errorf("%s: %s: ticketing %s", file, fault, call)
				}
			}
		}
	}
	if checked < 100 {
		t.Errorf("found only %d commands, want at least 100", checked)
	}
}

// stringLiterals returns the string literals of the program's Go files, with their quotes.
func stringLiterals(t *testing.T) map[string][]string {
	literals := map[string][]string{}
	repository := os.DirFS(clitest.Path("."))
	collect := func(file string, _ fs.DirEntry, err error) error {
		isSource := strings.HasSuffix(file, ".go") && !strings.HasSuffix(file, "_test.go") && !strings.Contains(file, "test/")
		if err != nil || !isSource {
			return err
		}
		source := []byte(clitest.Document(t, file))
		var s scanner.Scanner
		s.Init(token.NewFileSet().AddFile(file, -1, len(source)), source, nil, 0)
		for _, kind, text := s.Scan(); kind != token.EOF; _, kind, text = s.Scan() {
			if kind == token.STRING {
				literals[file] = append(literals[file], text)
			}
		}
		return nil
	}
	for _, dir := range []string{"admin", "client", "cmd", "core", "deploy", "internal", "telemetry"} {
		clitest.NoErrors(t, fs.WalkDir(repository, dir, collect))
	}
	return literals
}

// shellCalls returns the arguments of each call of ticketing in a line for the shell. It expands nothing.
func shellCalls(line string) (calls [][]string) {
	shellWord := regexp.MustCompile(`'[^']*'|"[^"]*"|\$\(|[|&;>#)]|[^\s|&;>#)(=]+=\$\(|[^\s|&;>#)]+`)
	inCall := false
	for _, word := range shellWord.FindAllString(line, -1) {
		switch {
		case strings.Contains("|&;>#)", word):
			inCall = false
		case inCall:
			calls[len(calls)-1] = append(calls[len(calls)-1], strings.Trim(word, `'"`))
		case word == "ticketing":
			inCall = true
			calls = append(calls, nil)
		}
	}
	isNoCall := func(args []string) bool { return args == nil } // as in "systemctl restart ticketing"
	return slices.DeleteFunc(calls, isNoCall)
}

// parseCall checks the command, the flags with their values, and the arguments of a call. It runs nothing.
func parseCall(args []string) error {
	root := newRoot(clitest.NewProgram())
	root.InitDefaultHelpCmd()
	root.InitDefaultCompletionCmd()
	cmd, rest, err := root.Find(args)
	if err != nil {
		return err
	}
	if err := cmd.ParseFlags(rest); err != nil {
		return err
	}

	rest = cmd.Flags().Args()
	isGroup := cmd.HasSubCommands() && cmd.Args == nil
	if isGroup && len(rest) > 0 {
		return fmt.Errorf("unknown subcommand %q", rest[0])
	}
	if err := cmd.ValidateArgs(rest); err != nil {
		return err
	}
	if cmd.PreRunE == nil {
		return nil
	}
	return cmd.PreRunE(cmd, rest) // it rejects flags that exclude each other
}

func TestExamplesOfTheHelpParse(t *testing.T) {
	for _, bad := range []string{
		"T=$(ticketing acquire k --lease 60) || exit", "a | ticketing release k", "ticketing locks lst",
		"ticketing run k --try --wait 1s -- true", "ticketing run k --schedule 0 2 * * * -- true",
	} {
		calls := shellCalls(bad)
		if len(calls) != 1 || parseCall(calls[0]) == nil {
			t.Errorf("the test would accept: %s (read as %q)", bad, calls)
		}
	}

	files, _ := fs.Glob(os.DirFS(clitest.Path(".")), "cmd/ticketing/help/*.md")
	checked := 0
	for _, file := range files {
		for line := range strings.Lines(strings.ReplaceAll(clitest.Document(t, file), "\\\n", " ")) {
			if !strings.HasPrefix(line, "    ") {
				continue
			}
			for _, args := range shellCalls(line) {
				checked++
				if err := parseCall(args); err != nil {
					t.Errorf("%s: %v: %s", file, err, line)
				}
			}
		}
	}
	if checked == 0 {
		t.Error("found no examples")
	}
}

// consoleAdvice matches a command line that the console shows as code.
var consoleAdvice = regexp.MustCompile(`<code[^>]*>(ticketing [^<$]*)</code>`)

// A sentence may name a command without its arguments, so this checks only the command and its flags.
func TestFlagsThatTheConsoleSuggestsParse(t *testing.T) {
	checked := 0
	check := func(file string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(file, ".js") {
			return err
		}
		for _, m := range consoleAdvice.FindAllStringSubmatch(clitest.Document(t, file), -1) {
			for _, args := range shellCalls(m[1]) {
				checked++
				cmd, rest, err := newRoot(clitest.NewProgram()).Find(args)
				if err == nil {
					err = cmd.ParseFlags(rest)
				}
				if err != nil {
					t.Errorf("%s: %v: %s", file, err, m[1])
				}
			}
		}
		return nil
	}
	clitest.NoErrors(t, fs.WalkDir(os.DirFS(clitest.Path(".")), "web/static/js", check))
	if checked == 0 {
		t.Error("found no commands")
	}
}
