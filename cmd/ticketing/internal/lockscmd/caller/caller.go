// Package caller finds the shell or script that has started this process, and tells whether it still runs.
package caller

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// maxAncestors limits the search through wrappers and subshells.
const maxAncestors = 64

// wrappers start a command in a process of its own, and end with it. Those that replace themselves, such as env and
// nice, are never seen.
var wrappers = []string{
	"chronic", "doas", "flock", "gtime", "gtimeout", "runuser", "setsid", "strace", "su", "sudo", "time", "timeout",
	"xargs",
}

// interpreters run scripts. Other programs don't count as callers, because cron, sshd or a service manager would keep a
// lock forever.
var interpreters = []string{
	"ash", "bash", "csh", "dash", "fish", "gmake", "ksh", "make", "mksh", "node", "nu", "perl", "php", "pwsh", "python",
	"rbash", "ruby", "sh", "tcsh", "yash", "zsh",
}

// ID identifies a process, even after its PID has been reused.
type ID struct {
	PID     int
	Started uint64 // in the system's own unit
}

// process is a running process.
type process struct {
	ID
	parent      int
	program     string // its first argument
	commandLine string // a subshell has that of its parent
	output      string // identifies its stdout; "" if that is unknown
}

// name returns the program without its directory, its version and the dash of a login shell.
func (p *process) name() string {
	return strings.ToLower(strings.Trim(filepath.Base(p.program), "-.0123456789"))
}

// onlyAcquires reports whether p is a shell that was started for this one command, as by "su -c" or make. Some shells
// replace themselves with such a command, but dash waits for it, like a wrapper.
func (p *process) onlyAcquires() bool {
	arguments := strings.Split(p.commandLine, "\x00")
	if len(arguments) < 3 || arguments[1] != "-c" {
		return false
	}
	script := arguments[2]
	isOneCommand := !strings.ContainsAny(script, ";&|(`\n")
	return strings.HasSuffix(p.name(), "sh") && isOneCommand && strings.Contains(script, " acquire ")
}

// Shell is the calling shell: the shell's process, or several if it may be any of them.
type Shell []ID

// Find returns the shell that has started this process. Call it early, because an orphan has another parent.
func Find() (Shell, error) { return find(os.Getppid(), read) }

func find(parent int, read func(pid int) (*process, error)) (Shell, error) {
	var forks []*process // a shell after its subshells
	for range maxAncestors {
		p, err := read(parent)
		if len(forks) > 0 && (err != nil || p.commandLine != forks[0].commandLine) {
			return receivers(forks), nil
		}
		switch {
		case err != nil:
			return nil, fmt.Errorf("cannot find the calling shell: %w", err)
		case slices.Contains(wrappers, p.name()), p.onlyAcquires(): // it ends with this process
		case slices.Contains(interpreters, p.name()):
			forks = append(forks, p)
		default:
			return nil, fmt.Errorf("the calling program %q is not a known shell", filepath.Base(p.program))
		}
		parent = p.parent
	}
	return nil, errors.New("cannot find the calling shell: too many subshells")
}

// receivers returns those of a shell's processes that may receive this one's output. A subshell with a pipe of its own,
// as in $(...), passes it on. Any other subshell does the work itself, and its parent may run on forever.
func receivers(forks []*process) (shell Shell) {
	outermost := forks[len(forks)-1]
	for _, p := range forks {
		shell = append(shell, p.ID)
		isPipe := strings.HasPrefix(p.output, "pipe:") || strings.HasPrefix(p.output, "socket:")
		mayPassOn := p.output == "" || isPipe && p.output != outermost.output
		if !mayPassOn {
			break
		}
	}
	return shell
}

// errEnded is the error of read for a process that is gone, or is a zombie.
var errEnded = errors.New("it has ended")

// Runs reports whether the shell may still run. An error that proves nothing, such as a lack of memory, counts as yes.
func (s Shell) Runs() bool {
	return slices.ContainsFunc(s, func(id ID) bool {
		p, err := read(id.PID)
		if err != nil {
			return !errors.Is(err, errEnded)
		}
		return p.ID == id
	})
}
