package crontab

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"
)

var (
	// leadingWords are the keywords that a command can follow.
	leadingWords = strings.Fields("! { if then else elif while until do")
	// shellWords are the keywords and builtins of dash and bash. Some are also programs, which behave differently.
	shellWords = strings.Fields(`! { } [[ ]] case coproc do done elif else esac fi for function if in select then time until while
		. : [ alias bg bind break builtin caller cd chdir command compgen complete compopt continue declare dirs disown echo enable eval exec
		exit export false fc fg getopts hash help history jobs kill let local logout mapfile popd printf pushd pwd read readarray readonly
		return set shift shopt source suspend test times trap true type typeset ulimit umask unalias unset wait`)
	// preparations are the programs that are rarely the point of a line. The same goes for all shellWords.
	preparations = strings.Fields("sleep date mkdir which mountpoint pgrep pidof")

	assignment = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^([A-Za-z_]\w*)\+?=`) })
)

// launcher is a program that starts the program in its arguments.
type launcher struct {
	switches string // options without a value
	options  string // options with a value
	operands int    // before the program
}

var launchers = map[string]launcher{
	"chronic": {switches: "-e -v"},
	"command": {},
	"cronic":  {},
	"env":     {switches: "-i"},
	"exec":    {},
	"flock":   {"-n -x -e -s -o -F --nb --nonblock --exclusive --shared --close --no-fork", "-w -E --wait --timeout --conflict-exit-code", 1},
	"ionice":  {"-t", "-c -n --class --classdata", 0},
	"nice":    {"-0 -1 -2 -3 -4 -5 -6 -7 -8 -9", "-n --adjustment", 0},
	"nohup":   {},
	"run-one": {},
	"sudo":    {"-n -E -H", "-u -g --user --group", 0},
	"time":    {switches: "-p"},
	"timeout": {"--foreground --preserve-status", "-k -s --kill-after --signal", 1},
}

// launched returns the words from the program on that the launcher starts with these arguments. It returns nil if it
// doesn't know each word before the program, because it could take an argument for the program.
func (l launcher) launched(args []word) []word {
	switches, options := strings.Fields(l.switches), strings.Fields(l.options)
	isSwitch := func(letter rune) bool { return slices.Contains(switches, "-"+string(letter)) }
	skipped := 0
	for skipped < len(args) && strings.HasPrefix(args[skipped].text, "-") {
		text := args[skipped].text
		name, _, _ := strings.Cut(text, "=")
		hasValue := slices.Contains(options, name) || slices.Contains(options, text[:min(2, len(text))])
		switch {
		case slices.Contains(options, text):
			skipped += 2
		case hasValue, text == "--", slices.Contains(switches, text), strings.TrimFunc(text[1:], isSwitch) == "":
			skipped++
		default:
			return nil
		}
	}
	skipped += l.operands
	if skipped >= len(args) {
		return nil
	}
	maySplit := slices.ContainsFunc(args[:skipped], func(w word) bool { return w.isUnknown })
	if maySplit || strings.HasPrefix(args[skipped].text, "-") {
		return nil
	}
	return args[skipped:]
}

// programs returns the words that name the command's program, and its launchers before it.
func (c command) programs() (programs []word) {
	words := c.words
	for len(words) > 0 {
		w := words[0]
		words = words[1:]
		if assignment().MatchString(w.raw) || slices.Contains(leadingWords, w.raw) {
			continue
		}
		programs = append(programs, w)
		l, isLauncher := launchers[path.Base(w.text)]
		if !isLauncher {
			break
		}
		words = l.launched(words)
	}
	return programs
}

// nameAtEnd matches the name of a file at the end of a path, or of a variable that is the whole word.
var nameAtEnd = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`/([^/$(){}*?\x60]+)$|^\$\{?(\w+)\}?$`)
})

// nameOf returns the name of a program without its directory. It uses no variable's value, which may differ between machines.
func nameOf(w word) string {
	if !w.expands || slices.Contains(shellWords, w.raw) {
		return path.Base(w.text)
	}
	match := nameAtEnd().FindStringSubmatch(strings.ReplaceAll(w.raw, `"`, ""))
	if match == nil {
		return ""
	}
	return match[1] + match[2]
}

func isPreparation(name string) bool {
	return name == "" || slices.Contains(shellWords, name) || slices.Contains(preparations, name)
}

// program returns the name of the first program that does more than prepare, or else of the first one, or "".
func (s script) program() string {
	first, inCondition := "", false
	for _, c := range s.commands {
		programs := c.programs()
		if len(programs) == 0 {
			continue
		}
		name := nameOf(programs[len(programs)-1])
		switch {
		case inCondition || name == "[[": // its && and || start no command
			inCondition = c.words[len(c.words)-1].raw != "]]"
		case name == "case": // its patterns look like commands
			return first
		case !isPreparation(name):
			return name
		default:
			first = cmp.Or(first, name)
		}
	}
	return first
}

// isSimple reports whether the script is one program with fixed arguments, which run can start without a shell.
func (s script) isSimple(env *environment) bool {
	if s.hasSyntax || len(s.commands) != 1 || !s.isStatic() || env.mayHaveFunctions() {
		return false
	}
	first := s.commands[0].words[0]
	return first.text != "" && !assignment().MatchString(first.raw) && !slices.Contains(shellWords, first.text)
}

// searchesProcesses reports whether the script looks for a text in the command lines of all processes.
func (s script) searchesProcesses() bool {
	isFull := func(w word) bool {
		return w.text == "--full" || strings.HasPrefix(w.text, "-") && !strings.HasPrefix(w.text, "--") && strings.Contains(w.text, "f")
	}
	return slices.ContainsFunc(s.commands, func(c command) bool {
		return slices.ContainsFunc(c.programs(), func(w word) bool {
			name := nameOf(w)
			greps := name == "ps" && c.then == "|"
			return greps || (name == "pgrep" || name == "pkill") && slices.ContainsFunc(c.words, isFull)
		})
	})
}
