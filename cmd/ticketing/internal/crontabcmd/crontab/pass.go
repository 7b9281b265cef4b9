package crontab

import (
	"fmt"
	"slices"
	"strings"
)

// This file adds flags to lines that start run already. It never replaces a line's own value.

// Flag is a flag of run, such as --late-after. A switch has no value.
type Flag struct{ Name, Value string }

// Words returns the flag as arguments.
func (f Flag) Words() []string {
	if f.Value == "" {
		return []string{f.Name}
	}
	return []string{f.Name, f.Value}
}

// Pass returns the crontab with the flags in each line under run that lacks them, and notes about the lines that can't get them.
func (f *File) Pass(flags []Flag, o Options) (*File, []Finding, error) {
	if len(flags) == 0 {
		return f, nil, nil
	}
	return f.addFlags(o, func(c *call) (words []string) {
		for _, flag := range flags {
			lacksSchedule := flag.Name == "--late-after" && c.Schedule == ""
			if !c.hasFlag(flag.Name) && !lacksSchedule {
				words = append(words, flag.Words()...)
			}
		}
		return words
	})
}

// PassServer is Pass for o.Server. Only lines that use the default server get these flags, in place of their own.
func (f *File) PassServer(o Options) (*File, []Finding, error) {
	moved, notes, err := f.addFlags(o, func(c *call) []string { return c.flagsToMove(o.Server) })
	if err != nil {
		return nil, nil, err
	}
	for i, l := range moved.lines {
		if l.movesLock(f.lines[i]) {
			const cure = "Use the same server on every host that has this entry. Otherwise, each host runs the job."
			notes = append(notes, *l.note("the locked entry now uses the server that you gave this command", cure))
		}
	}
	return moved, notes, nil
}

// MovesLock reports whether a locked line of an earlier version of the crontab has other client flags now.
func (f *File) MovesLock(before *File) bool {
	return slices.ContainsFunc(f.lines, func(l *line) bool { return l.movesLock(before.lines[l.number-1]) })
}

func (l *line) movesLock(old *line) bool {
	wasLocked := old.job != nil && old.job.call != nil && !old.job.call.Watched
	return wasLocked && l.job.call != nil && !sameServer(l.job.call.Server, old.job.call.Server)
}

// addFlags gives each line under run the arguments that lacking returns for it.
func (f *File) addFlags(o Options, lacking func(*call) []string) (*File, []Finding, error) {
	commands := map[*line]string{}
	var notes []Finding
	for _, l := range f.jobs() {
		if l.job.call == nil {
			continue
		}
		args := lacking(l.job.call)
		if len(args) == 0 {
			continue
		}
		command, flaw := l.withFlags(args)
		if flaw != nil {
			flaw.Problem = fmt.Sprintf("it doesn't get %s: %s", args[0], flaw.Problem)
			notes = append(notes, *flaw)
			continue
		}

		undone := (&plan{line: l, key: l.job.call.Key}).managedFinding(command)
		if undone != nil && o.LeaveManaged {
			undone.Problem = "left as it is: " + undone.Problem
		} else {
			commands[l] = command
		}
		if undone != nil {
			notes = append(notes, *undone)
		}
	}
	changed, err := f.withCommands(commands)
	return changed, notes, err
}

// withFlags returns the line's command with more arguments of run, or what would keep that from working.
func (l *line) withFlags(args []string) (string, *Finding) {
	const cure = "Change the entry by hand."
	c := l.job.call
	switch {
	case l.rejected != nil || l.job.wordsOfRun() == nil:
		return "", l.finding(unusualRun, cure)
	case c.isUnknown():
		return "", l.finding("its own flags are only known when it runs", cure)
	case !Writable(strings.Join(args, "")):
		return "", l.finding("a crontab can't have a value with a backslash or a line break", cure)
	}

	j := *l.job
	j.command = j.command[:c.dashes] + writtenAll(args...) + " " + j.command[c.dashes:]
	if NamesServer(args) {
		j.command = withoutWords(j.command, c.serverWords())
	}
	if j.padding+len(j.command) > MaxCommand {
		return "", l.finding(fmt.Sprintf("the command would exceed cron's limit of %d bytes", MaxCommand), "Move it into a script.")
	}
	j.readCommand()
	changed := &line{number: l.number, job: &j}
	return j.command, changed.callProblem()
}

// withoutWords returns a command without some of its words, which are in the order of their positions.
func withoutWords(command string, words []word) string {
	for _, w := range slices.Backward(words) {
		command = command[:w.start] + strings.TrimLeft(command[w.end:], blanks)
	}
	return command
}

// writtenAll returns values as words of a crontab's command.
func writtenAll(values ...string) string {
	words := make([]string, len(values))
	for i, value := range values {
		words[i] = written(value)
	}
	return strings.Join(words, " ")
}
