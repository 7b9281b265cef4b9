package crontab

import (
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"
)

// Run is what the arguments of "ticketing run" say.
type Run struct {
	Key              string
	Note             string
	Schedule         string // all of them, joined
	Zone             string // "" without --zone
	LateAfter        time.Duration
	Watched          bool
	Again            bool
	WaitsForChildren bool
	LimitsChildren   bool // by --kill-after
	AcceptsOne       bool // --success-codes has 1
	HasOtherPeriod   bool // --once-per or --cooldown
	// Server has the flags that lead to the same server, also for what variables have set. It is empty if nothing is set.
	Server []string
	// Files are the files that Server names. ClientFile is one of them, or "".
	Files      []string
	ClientFile string
}

// RunParser reads the arguments after "run", with the variables that run would have. With an error, it still
// returns what it could read.
type RunParser func(args []string, getenv func(name string) string) (Run, error)

// call is "ticketing run" in a line.
type call struct {
	Run
	err     error
	env     *environment // with the variables that are set in front of it
	flags   []word       // from after "run" to before "--", with the key
	key     word         // zero if there is none
	command []word       // after "--"
	dashes  int          // the position of "--" in the line's command
	isCut   bool         // an unescaped % cuts it off, so that cron doesn't start it
}

// programName allows for names such as ticketing-0.10.0-linux-amd64.
var programName = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^ticketing([-_.](v?\d|linux).*)?$`)
})

// startsRun reports whether the words from i on are "ticketing run". Behind an unknown launcher, they need a "--" too,
// because "npm --prefix /srv/ticketing run build" is something else.
func (c command) startsRun(i int, m *Machine) bool {
	w := c.words[i]
	isTicketing := w.text == m.Program || programName().MatchString(path.Base(w.text))
	if !isTicketing || c.words[i+1].text != "run" {
		return false
	}
	hasDashes := slices.ContainsFunc(c.words[i:], func(w word) bool { return w.text == "--" })
	return slices.Contains(c.programs(), w) || hasDashes && !(path.IsAbs(w.text) && isDirectory(w.text))
}

// findCall returns the first call of run in a script, or nil.
func findCall(s script, env *environment) *call {
	for _, c := range s.commands {
		for i := range len(c.words) - 1 {
			if c.startsRun(i, env.machine) {
				return readCall(c.words[i+2:], withAssignments(env, c.words[:i]))
			}
		}
	}
	return nil
}

// withAssignments returns the environment with the variables that the words set.
func withAssignments(env *environment, words []word) *environment {
	for _, w := range words {
		match := assignment().FindStringSubmatch(w.raw)
		if match != nil {
			env = env.with(match[1], strings.TrimPrefix(w.text, match[0]))
		}
	}
	return env
}

func readCall(args []word, env *environment) *call {
	c := &call{env: env, flags: args}
	texts := make([]string, len(args))
	for i, w := range args {
		texts[i] = w.text
	}
	c.Run, c.err = env.machine.ParseRun(texts, env.get)

	dashes := slices.Index(texts, "--")
	if dashes >= 0 {
		c.flags, c.command, c.dashes = args[:dashes], args[dashes+1:], args[dashes].start
	}
	key := slices.Index(texts[:len(c.flags)], c.Key)
	if key >= 0 {
		c.key = args[key]
	}
	return c
}

// isUnknown reports whether a flag or the key depends on something that only the shell knows.
func (c *call) isUnknown() bool {
	return slices.ContainsFunc(c.flags, func(w word) bool { return w.isUnknown && strings.ContainsAny(w.text, "$`") })
}

// hasKey reports whether the key is known.
func (c *call) hasKey() bool { return c.key.text != "" && !c.key.isUnknown }

// zone returns the name of the zone in which run reads its schedule.
func (c *call) zone() string {
	for _, name := range []string{c.Zone, c.env.inheritedZone()} {
		if name != "" && name != localtimeFile {
			return name
		}
	}
	return c.env.machine.Zone
}

const (
	// shellOfLine is the shell to which Wrap gives a command. Supercronic sets no SHELL.
	shellOfLine = `"${SHELL:-/bin/sh}"`
	// formerShellOfLine is what an entry that was wrapped earlier may have instead.
	formerShellOfLine = `"$SHELL"`
)

// shell returns the environment of the shell whose -c the call runs, or nil.
func (c *call) shell() *environment {
	if len(c.command) < 3 || c.command[1].text != "-c" {
		return nil
	}
	env := c.env
	if c.command[0].raw != shellOfLine {
		env = env.with("SHELL", c.command[0].text)
	}
	if !env.hasPOSIXShell() {
		return nil
	}
	return env
}

// script returns what the call runs. It looks into the argument of a shell's -c.
func (c *call) script() script {
	if c.shell() == nil {
		return script{commands: []command{{words: c.command}}}
	}
	if c.command[2].isUnknown {
		return script{}
	}
	return lexInner(c.command[2].text, c.env)
}

// code returns what follows "--" in the line's command, as it was written before Wrap gave it to a shell.
func (c *call) code(command string) string {
	if len(c.command) == 0 || c.command[len(c.command)-1].end > len(command) {
		return ""
	}
	code := command[c.command[0].start:c.command[len(c.command)-1].end]
	quoted, hasShell := strings.CutPrefix(code, shellOfLine+" -c '")
	if !hasShell {
		quoted, hasShell = strings.CutPrefix(code, formerShellOfLine+" -c '")
	}
	if !hasShell {
		return code
	}
	return strings.ReplaceAll(strings.TrimSuffix(quoted, "'"), `'\''`, "'")
}

var runInText = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(^|[^\w.-])ticketing['"]?\s+run(\s|$)`)
})

// mentionsRun reports whether "ticketing run" is inside a word of the script, such as the argument of sh -c.
func mentionsRun(s script) bool {
	return slices.ContainsFunc(s.commands, func(c command) bool {
		return slices.ContainsFunc(c.words, func(w word) bool { return runInText().MatchString(w.text) })
	})
}
