package crontab

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// variable is a variable of a crontab or of a command.
type variable struct {
	name, value string
	line        int // that sets it, or 0
}

// maxValue limits the bytes of a variable that are read, because each job below it may use it. It is the longest path.
const maxValue = 4096

// variableLine matches what cron takes as a variable. An empty value needs quotes, and nothing may follow the closing one.
var variableLine = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^("[^"=]*"|'[^'=]*'|[^\s='"][^\s=]*|)\s*=\s*("[^"]*"|'[^']*'|[^\s'"].*?)\s*$`)
})

// parseVariable returns the variable that a line sets, or nil.
func parseVariable(content string) *variable {
	match := variableLine().FindStringSubmatch(content)
	if match == nil {
		return nil
	}
	value := unquoted(match[2])
	return &variable{name: unquoted(match[1]), value: value[:min(len(value), maxValue)]}
}

func unquoted(text string) string {
	isQuoted := strings.HasPrefix(text, `"`) || strings.HasPrefix(text, `'`)
	if isQuoted {
		return text[1 : len(text)-1]
	}
	return text
}

// environment is what cron gives to a job.
type environment struct {
	ofFile  map[string][]*variable // by name, in the order of their lines
	line    int                    // of the job
	own     []variable             // that the command sets
	machine *Machine
	user    string
}

// ofCrontab returns a variable that the crontab sets.
func (e *environment) ofCrontab(name string) (value string, ok bool) {
	for _, v := range slices.Backward(e.own) {
		if v.name == name {
			return v.value, true
		}
	}
	all := e.ofFile[name]
	above, _ := slices.BinarySearchFunc(all, e.line, func(v *variable, line int) int { return cmp.Compare(v.line, line) })
	if e.machine.Cron == Supercronic {
		above = len(all)
	}
	if above == 0 {
		return "", false
	}
	return all[above-1].value, true
}

func (e *environment) lookup(name string) (value string, ok bool) {
	value, ok = e.ofCrontab(name)
	switch {
	case name == "LOGNAME":
		return e.user, true
	case ok:
		return value, true
	case name == "SHELL":
		return defaultShell, true
	case name == "HOME":
		a, exists := e.machine.account(e.user)
		return a.home, exists
	case name == "PATH":
		return cmp.Or(e.machine.Variables[name], defaultPath), true
	}
	value, ok = e.machine.Variables[name]
	return value, ok
}

func (e *environment) get(name string) string {
	value, _ := e.lookup(name)
	return value
}

// with returns the environment with one more variable.
func (e *environment) with(name, value string) *environment {
	more := *e
	more.own = append(slices.Clip(e.own), variable{name: name, value: value})
	return &more
}

// expand returns the value of an expansion of the shell, such as $HOME or $(hostname), if it is known.
func (e *environment) expand(expansion string) (value string, known bool) {
	inner := strings.Trim(expansion, "$`(){} ")
	isCommand := strings.HasPrefix(expansion, "$(") || strings.HasPrefix(expansion, "`")
	switch {
	case isCommand && (inner == "hostname" || inner == "uname -n"):
		return e.machine.Name, true
	case isCommand && inner == "hostname -s":
		return e.machine.shortName(), true
	case isCommand:
		return "", false
	case inner == "HOSTNAME" && e.shell() == "bash":
		return e.machine.Name, true
	}
	return e.lookup(inner)
}

func (e *environment) shell() string { return path.Base(e.get("SHELL")) }

// hasPOSIXShell reports whether the shell is known to read quotes and variables as sh does.
func (e *environment) hasPOSIXShell() bool {
	return slices.Contains([]string{"sh", "dash", "ash", "bash", "ksh", "ksh93", "mksh", "zsh"}, e.shell())
}

// hasDash reports whether the shell is dash, which lacks much of bash's syntax: see check_dash.go.
func (e *environment) hasDash() bool {
	return e.shell() == "dash" || e.shell() == "sh" && e.machine.ShIsDash
}

// mayHaveFunctions reports whether a name can mean more to the shell than shellWords and the programs in PATH.
func (e *environment) mayHaveFunctions() bool {
	return !slices.Contains([]string{"sh", "dash", "ash", "bash"}, e.shell()) || e.readsBashEnv()
}

func (e *environment) readsBashEnv() bool { return e.shell() == "bash" && e.get("BASH_ENV") != "" }

// cronZone returns the name of the zone in which cron reads the job's times.
func (e *environment) cronZone() string {
	chosen, _ := e.ofCrontab("CRON_TZ")
	isFollowed := e.machine.Cron == Cronie || e.machine.Cron == Supercronic
	if isFollowed && chosen != "" {
		return chosen
	}
	return e.machine.Zone
}

// inheritedZone returns the zone that a variable gives to run, or "".
func (e *environment) inheritedZone() string {
	return strings.TrimPrefix(cmp.Or(e.get("CRON_TZ"), e.get("TZ")), ":")
}
