package crontab

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
)

// place is where a job looks for its files.
type place struct {
	env       *environment
	directory string // "" if it is unknown
}

func (j *job) place() place { return place{j.env, j.env.get("HOME")} }

// isMissing reports whether a file certainly doesn't exist.
func isMissing(file string) bool {
	_, err := os.Stat(file)
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) || errors.Is(err, syscall.ENAMETOOLONG)
}

func isDirectory(file string) bool {
	info, err := os.Stat(file)
	return err == nil && info.IsDir()
}

// isReadableFile reports whether this process can read a file without waiting for a writer.
func isReadableFile(file string) bool {
	info, err := os.Stat(file)
	if err != nil || !info.Mode().IsRegular() {
		return false
	}
	f, err := os.Open(file)
	return err == nil && f.Close() == nil
}

// resolve returns the absolute path of a file, or "" if it is unknown.
func (p place) resolve(file string) string {
	switch {
	case path.IsAbs(file):
		return file
	case p.directory == "" || file == "":
		return ""
	}
	return path.Join(p.directory, file)
}

var verbs = map[permission]string{mayRead: "read", mayWrite: "write", mayExecute: "execute"}

// file returns why the job's user can't use a file, or "".
func (p place) file(name string, wanted permission) string {
	file := p.resolve(name)
	switch {
	case file == "":
		return ""
	case isMissing(file):
		return file + " doesn't exist"
	case !p.env.machine.allows(p.env.user, wanted, file):
		return fmt.Sprintf("the user %s may not %s %s", p.env.user, verbs[wanted], file)
	}
	return ""
}

// program returns why the job's user can't start a program, or "".
func (p place) program(name string) string {
	switch {
	case strings.Contains(name, "/") && isDirectory(p.resolve(name)):
		return name + " is a directory"
	case strings.Contains(name, "/"):
		return p.file(name, mayExecute)
	case name == "time" && p.env.hasDash(): // only bash has it as a keyword
	case slices.Contains(shellWords, name) || p.env.mayHaveFunctions():
		return ""
	}
	directories := p.env.get("PATH")
	if strings.Count(directories, ":") >= maxDirectories {
		return ""
	}
	for directory := range strings.SplitSeq(directories, ":") {
		if p.program(cmp.Or(directory, ".")+"/"+name) == "" {
			return ""
		}
	}
	return fmt.Sprintf("%s is not in the job's PATH, which is %s", name, directories)
}

// output returns why the job's user can't write to a file, or "".
func (p place) output(name string) string {
	file := p.resolve(name)
	switch {
	case file == "" || strings.HasPrefix(file, "/dev/") || strings.HasPrefix(file, "/proc/"):
		return ""
	case isMissing(file):
		return p.file(path.Dir(file), mayWrite)
	}
	return p.file(file, mayWrite)
}

// startProblem returns why the line's shell or one of its programs can't start, or nil.
func (l *line) startProblem() *Finding {
	j, at := l.job, l.job.place()
	shell := j.env.get("SHELL")
	problem := at.file(shell, mayExecute) // cron doesn't search PATH for it
	switch {
	case problem != "":
		return l.finding("cron can't start SHELL: "+problem, "Set SHELL to the full path of a shell.")
	case !j.env.hasPOSIXShell():
		return nil
	case j.script.isOpen:
		return l.finding("the command is incomplete: a quote, a parenthesis or what follows an operator is missing", "Complete it on the same line.")
	}
	problem, cure := at.follow(j.script, j.call)
	if problem == "" {
		return nil
	}
	return l.finding(problem, cure)
}

// undecided are the commands after which a line may skip the rest, or may find other programs than can be seen here.
var undecided = strings.Fields(`test [ [[ if while until for case command type which hash mountpoint pgrep pidof
	. source export eval set pushd exit env sudo`)

var (
	interpreter = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^((python|php|perl|ruby)[\d.]*|node|(ba|da)?sh)$`)
	})
	// scriptFile matches what an interpreter takes for a file as it is. Node adds an ending, and bash searches PATH.
	scriptFile = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^[^-].*\.(py|php|pl|rb|[cm]?js)$|/.*\.sh$|(^|/)artisan$`)
	})
)

// interpreted returns the file of the script that the command gives to an interpreter, or "" if that isn't certain.
func (c command) interpreted() string {
	programs := c.programs()
	if !interpreter().MatchString(c.name()) {
		return ""
	}
	args := c.words[slices.Index(c.words, programs[len(programs)-1])+1:]
	if len(args) == 0 || args[0].isUnknown || !scriptFile().MatchString(args[0].text) {
		return ""
	}
	return args[0].text
}

// follow goes through a script as the shell would, and returns the first thing that is missing. It stops where it
// can't know what happens next. c is the call of run in the script, or nil.
func (p place) follow(s script, c *call) (problem, cure string) {
	filesAreAsNow := true // no program has run that could create some
	for _, cmd := range s.commands {
		for _, w := range cmd.outputs {
			if filesAreAsNow && !w.isUnknown && p.output(w.text) != "" {
				return "the shell can't redirect the output: " + p.output(w.text), "Create the directory, or let the user write there."
			}
		}
		if len(cmd.words) > 0 && slices.Contains(undecided, cmd.words[0].raw) {
			return "", ""
		}

		programs := cmd.programs()
		hasUnknownPath := slices.ContainsFunc(cmd.words, func(w word) bool { return w.isUnknown && strings.HasPrefix(w.raw, "PATH=") })
		if hasUnknownPath || len(programs) == 0 && len(cmd.words) > 0 { // the latter sets variables for the rest
			return "", ""
		}
		here := p
		for _, w := range programs {
			here.env = withAssignments(p.env, cmd.words[:slices.Index(cmd.words, w)])
			isUnknown := w.isUnknown && !slices.Contains(shellWords, w.raw)
			if isUnknown || slices.Contains(undecided, path.Base(w.text)) {
				return "", ""
			}
			problem = here.program(w.text)
			if problem != "" {
				return "the program can't start: " + problem, "Install it, or correct its path or its permissions. Cron's PATH differs from your shell's."
			}
		}
		problem = here.file(cmd.interpreted(), mayRead)
		if problem != "" && filesAreAsNow {
			return "the script can't start: " + problem, "Correct its path or its permissions. Cron starts in the user's home directory."
		}

		switch {
		case c != nil && len(c.command) > 0 && slices.Contains(cmd.words, c.command[0]):
			here.env = cmp.Or(c.shell(), here.env)
			return here.follow(c.script(), nil)
		case cmd.then == "||" || cmd.then == ")":
			return "", ""
		case len(programs) == 0:
		case programs[0].text != "cd":
			filesAreAsNow = filesAreAsNow && programs[0].text == "sleep"
		case len(cmd.words) != 2 || cmd.words[1].isUnknown || !filesAreAsNow:
			p.directory = ""
		case p.file(cmd.words[1].text, mayExecute) != "":
			return "cd fails: " + p.file(cmd.words[1].text, mayExecute), "Correct the directory."
		default:
			p.directory = p.resolve(cmd.words[1].text)
		}
	}
	return "", ""
}
