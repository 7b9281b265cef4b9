package crontab

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/calendar/schedule"
	"github.com/ticketing-io/ticketing/core/wire"
)

// Declared is a job that a crontab starts.
type Declared struct {
	Key, Schedule, Zone string
	LateAfter           time.Duration // 0 for the default
	Watched             bool
	Label               string
	Caveat              string // a code such as jobs.CaveatPipe, or "" if the exit code is that of the work
}

// declares reports whether the line is meant to start a job with a schedule.
func (l *line) declares() bool {
	if l.job == nil || l.job.call == nil {
		return false
	}
	c := l.job.call
	mayHaveSchedule := c.Schedule != "" || c.err != nil
	isOnTime := l.job.ticks != nil || l.rejected != nil
	return mayHaveSchedule && isOnTime && c.hasKey() && wire.ValidKey(c.Key)
}

// Declared returns the jobs that the crontab is meant to start, one for each key. It includes those that a mistake
// keeps from starting, so that they become late. It fails where a mistake hides a job, which would be withdrawn.
func (f *File) Declared() ([]Declared, error) {
	var lines []*line
	var rejected *line
	for _, l := range f.lines {
		if l.declares() {
			lines = append(lines, l)
		}
		if l.rejected != nil {
			rejected = l
		}
		hidesKey := l.job != nil && l.job.call != nil && l.job.call.err != nil && l.job.call.Key == ""
		if hidesKey {
			return nil, fmt.Errorf("line %d starts run, but its key can't be read", l.number)
		}
	}
	if len(lines) == 0 && rejected != nil {
		return nil, fmt.Errorf("the input has no job to declare, and line %d is not a line of a crontab", rejected.number)
	}

	var jobs []Declared
	for _, group := range groupBy(lines, func(l *line) string { return l.job.call.Key }) {
		job, err := f.declared(group)
		if err != nil {
			return nil, err
		}
		jobs = append(jobs, job)
	}
	return jobs, nil
}

// declared returns the job of the lines that share a key.
func (f *File) declared(group []*line) (Declared, error) {
	job := Declared{Key: group[0].job.call.Key, Watched: true}
	job.Label = group[0].job.call.label()
	var times []string
	for _, l := range group {
		ticks := l.job.expected()
		if ticks == nil {
			ticks = l.job.flagTicks()
		}
		if ticks == nil {
			return job, fmt.Errorf("line %d has neither valid times nor a valid --schedule", l.number)
		}
		times = append(times, ticks.String())
		job.Zone = ticks.Zone().String()
		job.LateAfter = min(max(job.LateAfter, l.job.call.LateAfter), wire.MaxLateAfter)
		job.Caveat = cmp.Or(job.Caveat, l.job.caveatCode())
		job.Watched = job.Watched && l.job.call.Watched
	}
	job.Schedule = schedule.Join(times...)
	_, err := f.machine.ticks(job.Schedule, job.Zone)
	if err != nil {
		return job, fmt.Errorf("the lines with the key of line %d: %w", group[0].number, err)
	}
	return job, nil
}

// ErrServer means that the lines don't show which server to use.
var ErrServer = errors.New("cannot tell which server the entries use")

// Server returns the flags of run that lead to the server of the declared lines. They name the default server
// only if all of these lines do.
//
// Root may check the crontab of another user. So it fails for a file that the line's own user can't read, whose
// content would go to a server of that user's choice.
func (f *File) Server() (flags []string, err error) {
	var first *line
	for _, l := range f.lines {
		if !l.declares() || l.job.call.err != nil {
			continue
		}
		problem := l.clientProblem()
		if problem != nil {
			return nil, fmt.Errorf("%w: line %d: %s", ErrServer, l.number, problem.Problem)
		}
		own := slices.Clone(l.job.call.Server)
		for i, word := range own {
			if slices.Contains(l.job.call.Files, word) {
				own[i] = l.job.place().resolve(word)
			}
		}
		_, userExists := f.machine.account(l.job.user)
		hasUntestedFile := !userExists || len(l.job.script.commands) > 1 && !slices.Equal(own, l.job.call.Server)
		switch {
		case len(l.job.call.Files) > 0 && hasUntestedFile:
			return nil, fmt.Errorf("%w: the client's files of line %d can't be checked", ErrServer, l.number)
		case first == nil:
			first, flags = l, own
		case !sameServer(flags, own):
			return nil, fmt.Errorf("%w: the lines %d and %d have different client flags", ErrServer, first.number, l.number)
		case !NamesServer(own):
			flags = own
		}
	}
	return flags, nil
}
