package main

import (
	"regexp"
	"slices"
	"strings"
	"testing"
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
func faultOf(call string) string {
	all, words := commands(), strings.Fields(call)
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
	for _, flag := range longFlag.FindAllString(call, -1) {
		if flag != "--help" && cmd.Flag(flag[2:]) == nil {
			return "unknown flag " + flag
		}
	}
	return ""
}

func TestCommandsAndFlagsInDocumentsExist(t *testing.T) {
	sample := "`ticketing run k --try -- ls --no-flag`, `ticketing lock`\n\n    T=$(./ticketing acquire k --tri); x\n    ticketing: no call\n"
	var faults []string
	for _, call := range examples(sample) {
		faults = append(faults, faultOf(call))
	}
	if want := []string{"", "unknown command", "unknown flag --tri"}; !slices.Equal(faults, want) {
		t.Fatalf("faults of the sample: %q, want %q", faults, want)
	}
	checked := 0
	for source, text := range manual(t) {
		for _, call := range examples(text) {
			checked++
			if fault := faultOf(call); fault != "" {
				t.Errorf("%s: %s: ticketing %s", source, fault, call)
			}
		}
	}
	if checked < 100 {
		t.Errorf("found only %d examples, want at least 100", checked)
	}
}
