package crontab

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// Unwrap returns the crontab without run in the watched lines that Wrap has made, and notes about the other lines with run.
// With names, it unwraps only their lines, of any kind. Each name is a line's number, a program's name or a key.
func (f *File) Unwrap(names []string) (*File, []Finding, error) {
	named, err := f.jobsNamed(names)
	if err != nil {
		return nil, nil, err
	}

	commands := map[*line]string{}
	var notes []Finding
	for _, l := range f.jobs() {
		c := l.job.call
		if c == nil && !l.job.hidesRun {
			continue
		}
		isNamed := c != nil && named[l.job.identity()]
		command, isPlain := l.job.withoutRun()
		reason := l.job.reasonToKeepRun()
		switch {
		case isNamed && !isPlain:
			return nil, nil, fmt.Errorf("cannot unwrap line %d: %s: edit it by hand", l.number, unusualRun)
		case !isNamed && len(names) > 0:
		case !isPlain:
			notes = append(notes, *l.finding("left as it is: "+unusualRun, "Edit it by hand."))
		case !isNamed && reason != "":
			notes = append(notes, *l.finding("left as it is: "+reason, fmt.Sprintf("To unwrap it anyway, add --line %d.", l.number)))
		case reason != "":
			commands[l] = command
			notes = append(notes, *l.note("unwrapped, although "+reason, ""))
		default:
			commands[l] = command
		}
	}
	unwrapped, err := f.withCommands(commands)
	return unwrapped, notes, err
}

const unusualRun = "it starts run in an unusual form, or with invalid flags"

// identity is what the lines of one job have in common. Different commands may share a key to exclude each other.
type identity struct{ key, work string }

func (j *job) identity() identity { return identity{j.call.Key, j.work()} }

// jobsNamed returns the jobs that the names stand for. The lines of one job go together, because each has the schedules of all.
func (f *File) jobsNamed(names []string) (map[identity]bool, error) {
	named := map[identity]bool{}
	for _, name := range names {
		var keys []string
		for _, l := range f.jobs() {
			if l.job.call != nil && l.hasName(name) {
				keys = append(keys, l.job.call.Key)
				named[l.job.identity()] = true
			}
		}
		slices.Sort(keys)
		keys = slices.Compact(keys)
		switch {
		case len(keys) == 0:
			return nil, fmt.Errorf("--line %q: no wrapped entry has that line number, key or program: count all lines, as cat -n does", name)
		case len(keys) > 1:
			return nil, fmt.Errorf("--line %q fits different jobs: give one of the keys %s", name, strings.Join(keys, ", "))
		}
	}
	return named, nil
}

func (l *line) hasName(name string) bool {
	number, err := strconv.Atoi(name)
	if err == nil {
		return l.number == number
	}
	return name == l.job.call.Key || name == l.job.program()
}

// reasonToKeepRun returns what the job would lose without run, besides its record, or "".
func (j *job) reasonToKeepRun() string {
	c := j.call
	if c == nil {
		return ""
	}
	made := madeKey().FindStringSubmatch(c.Key)
	hasKeyOfWrap := made != nil && made[2] != "" && !c.key.expands
	words := j.wordsOfRun()
	hasProgramOfWrap := len(words) > 0 && path.IsAbs(words[0].text)
	switch {
	case !c.Watched:
		return "it uses a lock, and without that it would run on every host"
	case c.hasFlag("--timeout"):
		return "it has --timeout, and without that nothing would stop it"
	case !hasKeyOfWrap || !hasProgramOfWrap || c.isUnknown():
		return "it was written by hand"
	}
	return ""
}

// hasFlag reports whether the call has a flag, with any value.
func (c *call) hasFlag(name string) bool {
	return slices.ContainsFunc(c.flags, func(w word) bool { return w.text == name || strings.HasPrefix(w.text, name+"=") })
}

// wordsOfRun returns the words from the program ticketing to the first one after "--", or nil if the call is invalid.
func (j *job) wordsOfRun() []word {
	c := j.call
	if c == nil || c.err != nil || c.isCut || len(c.command) == 0 {
		return nil
	}
	for _, command := range j.script.commands {
		last := slices.Index(command.words, c.command[0])
		first := last - len(c.flags) - 3 // the program, "run" and "--"
		if first >= 0 {
			return command.words[first : last+1]
		}
	}
	return nil
}

// quotedForShell matches a command that Wrap has given to a shell. Its groups are the shell, the text in the quotes,
// and the comment and input after them.
var quotedForShell = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^(\S+) -c '((?:[^']|'\\'')+)'([ \t]*(?:[#%].*|\r)?)$`)
})

// withoutRun returns the job's command without run. It fails if it can't tell which text belongs to run.
//
// The quotes go only if nothing was added around them. In front of "; b" or behind "a |", an added word or redirection
// would apply to only a part of the script.
func (j *job) withoutRun() (command string, ok bool) {
	words := j.wordsOfRun()
	if words == nil {
		return "", false
	}
	for i, w := range words[1:] {
		hasRedirection := strings.Trim(j.command[words[i].end:w.start], blanks) != ""
		if hasRedirection {
			return "", false
		}
	}

	before, after := j.command[:words[0].start], j.command[words[len(words)-1].start:]
	quoted := quotedForShell().FindStringSubmatch(after)
	hasShellOfWrap := quoted != nil && (quoted[1] == shellOfLine || quoted[1] == formerShellOfLine)
	if before != "" || !hasShellOfWrap {
		return before + after, true
	}
	return strings.ReplaceAll(quoted[2], `'\''`, "'") + quoted[3], true
}

// withCommands returns the crontab with other commands in some lines.
func (f *File) withCommands(commands map[*line]string) (*File, error) {
	var text strings.Builder
	for _, l := range f.lines {
		command, isChanged := commands[l]
		if isChanged {
			text.WriteString(l.text[:l.job.start] + command + l.text[l.job.start+len(l.job.command):])
		} else {
			text.WriteString(l.text)
		}
	}
	changed, err := Parse(text.String(), f.Source, f.machine)
	if err != nil {
		return nil, fmt.Errorf("the changed crontab is invalid: %w", err)
	}
	changed.Guessed = f.Guessed
	return changed, nil
}
