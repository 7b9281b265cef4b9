package crontab

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// This file finds what bash accepts and dash doesn't. People try an entry in bash, but Debian's cron runs it with dash.

// bashism is something that only bash knows. The zero value stands for none.
type bashism struct {
	what    string
	instead string // what to write for dash, or ""
	// breaksEntry is set if dash reports an error, or decides a condition differently. Otherwise, the job may
	// still run.
	breaksEntry bool
	inOwnShell  bool // it is in the script of a shell that the entry names, so SHELL has no effect
}

// dashPatterns are compiled together on first use, because so many lazy ones would slow down each start of the program.
var dashPatterns = sync.OnceValue(func() (p struct {
	toFileAndErrors, arrayOrAppend, echoOptions, bashSignal *regexp.Regexp
	bashParameter, bashArithmetic, bashVariable, readsFile  *regexp.Regexp
	inBraces                                                *regexp.Regexp
}) {
	p.toFileAndErrors = regexp.MustCompile(`^>&["']?[A-Za-z/.~]`)
	p.arrayOrAppend = regexp.MustCompile(`^[A-Za-z_]\w*(=\(|\+=)`)
	p.echoOptions = regexp.MustCompile(`^-n?e`)
	p.bashSignal = regexp.MustCompile(`^-?SIG[A-Z]|^ERR$`)
	p.bashParameter = regexp.MustCompile(`\$\{(![A-Za-z_]|#?\w+(\[|[/^,@]|:[^-=?+]))`)
	p.inBraces = regexp.MustCompile(`\$\{[^{}]*\}`)
	p.bashArithmetic = regexp.MustCompile(`\d#|\*\*|[A-Za-z_]\w*(\+\+|--)\s*[^\s\w($]`)
	// A variable that only bash sets, unless a default follows.
	p.bashVariable = regexp.MustCompile(
		`(?:^\$\{?|^\$\(\(.*\b)(RANDOM|UID|EUID|HOSTNAME|SECONDS|PIPESTATUS)\b(?:[^:=-]|$)`)
	p.readsFile = regexp.MustCompile(`(^|[\s;&('"])\.\s+[^\s&|;]`)
	return p
})

// dashFinding returns the first thing in the line that dash doesn't know, or nil.
func (l *line) dashFinding() *Finding {
	if l.job == nil || l.rejected != nil {
		return nil
	}
	b := l.job.bashism()
	if b.what == "" {
		return nil
	}
	useBash := "set SHELL=/bin/bash above the entry."
	if b.inOwnShell {
		useBash = "run that script with bash -c."
	}
	cure := "To use bash, " + useBash
	if b.instead != "" {
		cure = "Write " + b.instead + " instead, or " + useBash
	}
	finding := l.finding("the shell is dash, which doesn't know "+b.what, cure)
	finding.IsNote = !b.breaksEntry
	return finding
}

// bashism returns the first one that breaks the entry, or else the first of all.
func (j *job) bashism() bashism {
	if !j.env.hasPOSIXShell() || j.script.isOpen {
		return bashism{}
	}
	search := dashSearch{entry: j.command}
	search.script(j.script, j.env)
	switch c := j.call; {
	case c == nil || len(c.command) == 0:
	case c.shell() != nil:
		search.inOwnShell = c.command[0].raw != shellOfLine && c.command[0].raw != formerShellOfLine
		search.script(c.script(), c.shell())
	default:
		search.launched(command{words: c.command}, c.env)
	}
	return cmp.Or(search.breaking, search.first)
}

// dashSearch goes through the scripts of an entry, and those inside them.
type dashSearch struct {
	entry      string
	depth      int
	inOwnShell bool
	decides    bool // the current script is part of a condition

	first, breaking bashism
}

func (s *dashSearch) found(b bashism) {
	if b.what == "" {
		return
	}
	b.inOwnShell, b.breaksEntry = s.inOwnShell, b.breaksEntry || s.decides
	s.first = cmp.Or(s.first, b)
	if b.breaksEntry {
		s.breaking = cmp.Or(s.breaking, b)
	}
}

func (s *dashSearch) script(code script, env *environment) {
	if s.depth > maxNesting {
		return
	}
	s.depth++
	outer := s.decides
	for _, c := range code.commands {
		s.decides = outer || c.isCondition()
		s.launched(c, env)
		if env.hasDash() {
			s.found(c.bashSyntax())
			s.found(c.bashArguments())
		}
		for _, text := range c.expansions {
			s.expansion(text, env)
		}
	}
	s.decides = outer
	s.depth--
}

// launched looks at what is wrong with a command even if a program such as run starts it.
func (s *dashSearch) launched(c command, env *environment) {
	instead, isOfBash := bashWord(c.name())
	if isOfBash && env.hasDash() && !strings.Contains(c.programs()[len(c.programs())-1].text, "/") {
		followsTheJob := c.name() == "disown" // which is running by then
		s.found(bashism{what: c.name(), instead: instead, breaksEntry: !followsTheJob})
	}
	shell, code, inner := c.innerShell(env)
	if inner == nil || code.isUnknown {
		return
	}
	outer := s.inOwnShell
	s.inOwnShell = outer || shell.text != ""
	s.script(lexInner(code.text, inner), inner)
	s.inOwnShell = outer
}

// bashWord reports whether dash lacks a keyword or builtin, and what to write instead.
func bashWord(name string) (instead string, isOfBash bool) {
	switch name {
	case "source":
		return "a dot (.)", true
	case "[[":
		return "[ and ]", true
	case "let":
		return "$(( ))", true
	case "pushd", "popd":
		return "cd", true
	case "function", "declare", "typeset", "shopt", "disown", "mapfile", "readarray":
		return "", true
	}
	return "", false
}

// bashSyntax returns an operator or an assignment that only bash knows.
func (c command) bashSyntax() bashism {
	for _, text := range c.redirections {
		switch {
		case strings.HasPrefix(text, "<<<"):
			return bashism{what: "<<<", instead: "echo and a pipe", breaksEntry: true}
		case text == "<(" || text == ">(":
			return bashism{what: text + " )", instead: "a pipe", breaksEntry: true}
		case dashPatterns().toFileAndErrors.MatchString(text):
			return bashism{what: ">& before a file", instead: ">FILE 2>&1", breaksEntry: true}
		case strings.HasPrefix(text, "&>") && c.isCondition(): // the corrector replaces it after the work
			return bashism{what: "&>", instead: ">FILE 2>&1"}
		}
	}
	if c.then == "|&" {
		return bashism{what: "|&", instead: "2>&1 |", breaksEntry: true}
	}
	for _, w := range c.words {
		switch {
		case isArithmeticCommand(w.raw):
			return bashism{what: "(( ))", instead: "[ and ]", breaksEntry: true}
		case dashPatterns().arrayOrAppend.MatchString(w.raw):
			return bashism{what: "arrays or +=", breaksEntry: true}
		case !slices.Contains(leadingWords, w.raw) && w.raw != "for" && !assignment().MatchString(w.raw):
			return bashism{} // the rest are arguments
		}
	}
	return bashism{}
}

// isArithmeticCommand tells ((a > b)) from the subshells ((a) && (b)).
func isArithmeticCommand(raw string) bool {
	return strings.HasPrefix(raw, "((") && new(lexer).closed(raw, 2, ')') == len(raw)-1
}

// bashArguments returns an argument that the builtin of dash rejects. Programs with the same name may accept it.
func (c command) bashArguments() bashism {
	programs := slices.DeleteFunc(c.programs(), func(w word) bool { return w.text == "command" })
	if len(programs) == 0 {
		return bashism{}
	}
	var args []string
	for _, w := range c.words[slices.Index(c.words, programs[0])+1:] {
		args = append(args, w.text)
	}
	switch name := programs[0].text; {
	case len(args) == 0:
	case name == "test":
		return inTest(args)
	case name == "[":
		return inTest(args[:len(args)-1])
	case name == "set" && slices.Contains(args, "pipefail"):
		return bashism{what: "pipefail, except in its latest versions"}
	case name == "echo" && dashPatterns().echoOptions.MatchString(args[0]):
		return bashism{what: "echo -e", instead: "printf"}
	case name == "printf" && (args[0] == "-v" || strings.Contains(strings.ReplaceAll(args[0], "%%", ""), "%(")):
		return bashism{what: "printf -v or %( )T", instead: "$(printf ...) or $(date ...)", breaksEntry: true}
	case (name == "kill" || name == "trap") && slices.ContainsFunc(args, dashPatterns().bashSignal.MatchString):
		return bashism{what: "ERR, or signal names with SIG", instead: "a name such as TERM", breaksEntry: true}
	}
	return bashism{}
}

var (
	comparisons = []string{"=", "==", "!=", "<", ">", "-eq", "-ne", "-lt", "-le", "-gt", "-ge", "-nt", "-ot", "-ef"}
	// bashTests are the operators with one operand that dash lacks.
	bashTests = []string{"-v", "-a", "-N", "-R", "-o"}
)

// inTest returns an operator in the expression of test that dash lacks.
func inTest(args []string) bashism {
	for len(args) > 1 {
		isComparison := len(args) > 2 && slices.Contains(comparisons, args[1])
		switch {
		case isComparison && args[1] == "==":
			return bashism{what: "== in a test", instead: "=", breaksEntry: true}
		case isComparison:
		case args[0] == "!" || args[0] == "(":
			args = args[1:]
			continue
		case slices.Contains(bashTests, args[0]):
			return bashism{what: args[0] + " in a test", breaksEntry: true}
		}
		next := slices.IndexFunc(args[1:], func(arg string) bool { return arg == "-a" || arg == "-o" })
		if next < 0 {
			break
		}
		args = args[next+2:]
	}
	return bashism{}
}

// expansion looks at one of a command's expansions.
func (s *dashSearch) expansion(text string, env *environment) {
	isArithmetic := strings.HasPrefix(text, "$((")
	isCommand := !isArithmetic && (strings.HasPrefix(text, "$(") || strings.HasPrefix(text, "`"))
	if isCommand {
		code := strings.TrimPrefix(text, "$")
		s.script(lexInner(code[1:max(1, len(code)-1)], env), env)
		return
	}
	variable := dashPatterns().bashVariable.FindStringSubmatch(text)
	hasCommand := isArithmetic && strings.Contains(text[1:], "$(") // whose arguments can look like operators
	formula := dashPatterns().inBraces.ReplaceAllString(text, "x") // the # in ${1#0} isn't an operator either
	switch {
	case !env.hasDash():
	case dashPatterns().bashParameter.MatchString(text):
		s.found(bashism{what: "this kind of ${ }", breaksEntry: true})
	case isArithmetic && strings.Contains(formula, "10#"):
		s.found(bashism{what: "10# in $(( ))", instead: "the number without leading zeros", breaksEntry: true})
	case isArithmetic && !hasCommand && dashPatterns().bashArithmetic.MatchString(formula):
		s.found(bashism{what: "#, **, ++ or -- in $(( ))", breaksEntry: true})
	case strings.HasPrefix(text, "$'"):
		s.found(bashism{what: "$' ', except in its latest versions", instead: "printf"})
	case strings.HasPrefix(text, "{"):
		s.found(bashism{what: "lists in braces, such as {a,b}", instead: "each word"})
	case variable != nil && !s.maySet(variable[1], env):
		s.found(bashism{what: "$" + variable[1] + ", so that is empty"})
	}
}

// maySet reports whether the crontab, the entry or a file that it reads can give a variable a value.
func (s *dashSearch) maySet(name string, env *environment) bool {
	_, isSet := env.lookup(name)
	return isSet || strings.Contains(s.entry, name+"=") || dashPatterns().readsFile.MatchString(s.entry)
}
