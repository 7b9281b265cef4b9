// Package crontab parses a crontab the way Debian's cron does, rewrites its entries to use "ticketing run", and finds mistakes
// that would keep a job from running. It doesn't write files or contact a server. DESIGN.md explains the decisions.
package crontab

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"sync"

	"github.com/ticketing-io/ticketing/core/calendar/schedule"
)

const (
	// MaxSize is the largest crontab in bytes.
	MaxSize = 1 << 20
	// MaxLines is cron's limit of lines.
	MaxLines = 10_000
	// MaxCommand is cron's limit of a command in bytes. A longer one makes it ignore the whole file.
	MaxCommand = 998
	// maxRead limits the bytes of a longer command that are read. They are enough to find its key.
	maxRead = 2 * MaxCommand
)

const (
	blanks        = " \t"
	byteOrderMark = "\ufeff"
	defaultShell  = "/bin/sh"
	defaultPath   = "/usr/bin:/bin"
)

// File is a crontab on a machine.
type File struct {
	Source  Source // with its format decided
	Guessed bool   // the lines have decided the format
	machine *Machine
	lines   []*line
	// variables has those of all lines by name, so that finding one doesn't take longer with each line.
	variables map[string][]*variable
}

// line is a line of a crontab.
type line struct {
	number int
	text   string // as it was read, with its newline
	// rejected is set if the line makes cron ignore the file. It can still have a job, which then never starts.
	rejected *Finding
	job      *job // nil for a comment or a variable
	manager  manager
	ignored  string // the name of its variable, if cron ignores that
}

// job is what a line tells cron to start.
type job struct {
	times    string             // the five fields with one space between them, or a name such as @daily
	ticks    *schedule.Schedule // of times, in cron's zone; nil if noTicks says why there are none
	noTicks  error
	user     string
	env      *environment
	start    int    // of command in the line's text
	padding  int    // blanks before command that count towards MaxCommand
	command  string // as it is written, with the input
	input    string // the end of command from the first unescaped %, or ""
	script   script // what the shell gets
	call     *call  // nil unless the line starts ticketing run
	hidesRun bool   // it starts ticketing run in a way that can't be read, such as inside quotes
}

// Parse reads a crontab. It fails only if the text is not one at all, or if its format is unclear.
// Check reports the mistakes in its lines.
func Parse(text string, source Source, m *Machine) (*File, error) {
	switch {
	case len(text) > MaxSize:
		return nil, fmt.Errorf("input too large: the limit is %d bytes", MaxSize)
	case strings.Count(text, "\n") > MaxLines:
		return nil, fmt.Errorf("input too long: cron's limit is %d lines", MaxLines)
	case strings.Contains(text, "\x00"):
		return nil, errors.New("the input has NUL bytes, so it is binary or UTF-16: save it as UTF-8")
	case strings.Contains(text, "\r") && !strings.Contains(text, "\n"):
		return nil, errors.New(`the lines end with CR, so cron reads them as one: convert them with tr '\r' '\n'`)
	}
	f := &File{machine: m, variables: map[string][]*variable{}}
	err := f.setSource(source, text)
	if err != nil {
		return nil, err
	}

	var marked markers
	var others []*line
	for text := range strings.Lines(text) {
		l := &line{number: len(f.lines) + 1, text: text}
		f.lines = append(f.lines, l)
		content := contentOf(text)
		assigned := m.Cron.variable(content)
		switch {
		case isComment(content):
			marked.read(content)
		case assigned != nil && m.Cron.ignores(assigned):
			l.ignored = assigned.name
		case assigned != nil:
			assigned.line = l.number
			f.variables[assigned.name] = append(f.variables[assigned.name], assigned)
		default:
			l.manager = marked.next()
			others = append(others, l)
		}
	}

	// A variable below a job can count too, so the jobs come second.
	for _, l := range others {
		f.parseJob(l, contentOf(l.text))
	}
	for _, l := range f.lines {
		if strings.HasPrefix(l.text, byteOrderMark) {
			l.reject("the line starts with a byte order mark", "Save the file as UTF-8 without that mark.")
		}
	}
	return f, nil
}

// contentOf returns a line without its indentation and its newline.
func contentOf(text string) string {
	return strings.TrimLeft(strings.TrimPrefix(strings.TrimSuffix(text, "\n"), byteOrderMark), blanks)
}

func isComment(content string) bool { return content == "" || content[0] == '#' }

// reject records why cron ignores the file.
func (l *line) reject(problem, cure string) {
	l.rejected = &Finding{Line: l.number, Problem: problem + ", so cron ignores the whole file", Cure: cure}
}

// cutField returns the first word of a text, and the rest from the next word on.
func cutField(text string) (field, rest string) {
	end := strings.IndexAny(text, blanks)
	if end < 0 {
		return text, ""
	}
	return text[:end], strings.TrimLeft(text[end:], blanks)
}

// cutTimes returns the time fields of a job's line, and what follows them.
func cutTimes(content string) (times, rest string) {
	if strings.HasPrefix(content, "@") {
		return cutField(content)
	}
	fields := make([]string, len(timeFields))
	rest = content
	for i := range fields {
		fields[i], rest = cutField(rest)
	}
	return strings.Join(fields, " "), rest
}

// looksLikeVariable matches what people mean as a variable, whether or not cron takes it.
var looksLikeVariable = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^(export\s+)?[A-Za-z_]\w*\s*=`)
})

const crlfCure = `Convert the file, for example with: sed -i 's/\r$//' FILE`

// parseJob reads a line that is neither a comment nor a variable.
func (f *File) parseJob(l *line, content string) {
	switch {
	case strings.TrimSpace(content) == "":
		l.reject("the empty line has a Windows line ending (CRLF)", crlfCure)
		return
	case looksLikeVariable().MatchString(content):
		l.reject("invalid variable", `Write NAME=value or NAME="value", without "export" or a comment. For an empty value, write NAME="".`)
		return
	}

	j := &job{user: f.Source.User}
	j.times, j.command = cutTimes(content)
	if f.Source.System {
		withUser := j.command
		j.user, j.command = cutField(withUser)
		j.padding = max(0, len(withUser)-len(j.user)-len(j.command)-1)
	}
	j.command = f.machine.Cron.withoutOption(j.command)
	j.start = len(strings.TrimSuffix(l.text, "\n")) - len(j.command)
	j.env = &environment{ofFile: f.variables, line: l.number, machine: f.machine, user: j.user}
	l.job = j

	timesErr := checkTimes(j.times, f.machine.Cron == Cronie)
	j.ticks, j.noTicks = f.machine.ticks(j.times, j.env.cronZone())
	_, userExists := f.machine.account(j.user)
	switch {
	case timesErr != nil:
		j.ticks, j.noTicks = nil, timesErr
		l.reject(timesErr.Error(), timesCure(j.times))
	case !f.Source.System && strings.HasPrefix(j.command, "*"):
		l.reject("the entry has more than five time fields", "Leave out the seconds or the year.")
	case f.Source.System && (j.command == "" || !userExists && f.machine.isProgram(j.user, j.env.get("PATH"))):
		l.reject("the entry lacks its user or its command", "In this file, write the user between the times and the command, such as root.")
	case j.padding+len(j.command) > MaxCommand:
		l.reject(fmt.Sprintf("the command has more than %d bytes", MaxCommand), "Move it into a script.")
	}
	j.command = j.command[:min(len(j.command), maxRead)]
	j.readCommand()
	if timesErr != nil && j.call == nil { // a field may be missing, so the command may begin earlier
		j.call = findCall(lex(content[:min(len(content), maxRead)], j.env), j.env)
	}
}

// readCommand finds the script, the input and the call of run in the command.
func (j *job) readCommand() {
	head := j.command[:inputStart(j.command)]
	j.input = j.command[len(head):]
	j.script = lex(head, j.env)
	j.call = findCall(j.script, j.env)
	j.hidesRun = j.call == nil && mentionsRun(j.script)

	// An unescaped % can cut the call off. The job is still meant to run.
	lacksCall := j.call == nil || j.call.err != nil
	if j.input != "" && lacksCall {
		meant := findCall(lex(j.command, j.env), j.env)
		if meant != nil && meant.err == nil {
			j.call, meant.isCut = meant, true
		}
	}
}

// inputStart returns the position of the first % that no backslash escapes, or the command's length.
func inputStart(command string) int {
	for i := 0; i < len(command); i++ {
		switch command[i] {
		case '\\':
			i++
		case '%':
			return i
		}
	}
	return len(command)
}

// String returns the text of the file.
func (f *File) String() string {
	var b strings.Builder
	for _, l := range f.lines {
		b.WriteString(l.text)
	}
	return b.String()
}

// jobs returns the lines that have a job.
func (f *File) jobs() (lines []*line) {
	for _, l := range f.lines {
		if l.job != nil {
			lines = append(lines, l)
		}
	}
	return lines
}

// Count returns the number of jobs, and how many of them start ticketing run.
func (f *File) Count() (jobs, wrapped int) {
	for _, l := range f.jobs() {
		jobs++
		if l.job.call != nil || l.job.hidesRun {
			wrapped++
		}
	}
	return jobs, wrapped
}
