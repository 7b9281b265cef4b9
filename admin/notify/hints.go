package notify

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// A hint tells a chat about something that opens no incident, and has no closing event.

const (
	// hintPause is the shortest time between two hints about one job, line or machine.
	hintPause = 24 * time.Hour
	// maxHints is how many of these a ledger remembers. Further ones get no hint until some are forgotten.
	maxHints = 10_000
)

// mayHint reports whether something that has happened at a Unix time is worth a hint.
func (f *finder) mayHint(about string, at time.Duration) bool {
	last, known := f.Hints[about]
	if known {
		return at >= last+hintPause
	}
	return len(f.Hints) < maxHints
}

// hint adds a hint, or counts it if the outbox is full.
func (f *finder) hint(j *jobView, e event) {
	s := subject{topicJob, j.label}
	e.State, e.Prefix = string(j.State), j.prefix
	f.report(s, passed, route{lane: laneBulk}, func() event { return j.identify(e, s) })
}

func (f *finder) forgetOldHints() {
	before := len(f.Hints)
	_, hasStuckWarning := f.Hints[lastStuckWarning]
	maps.DeleteFunc(f.Hints, func(about string, at time.Duration) bool {
		isInUse := about == firstStuckWarning && hasStuckWarning
		return !isInUse && at+hintPause+maxEventAge < unix(f.view.now)
	})
	f.changed = f.changed || len(f.Hints) < before
}

// ofCutShort reports a success whose child processes had to be stopped. All machines of a line share one hint.
func (f *finder) ofCutShort(j *jobView) {
	now := f.view.now
	var last lock.Run
	for _, r := range j.Runs {
		if r.Ending == lock.CutShort && r.End > last.End {
			last = r
		}
	}
	if last.End <= max(f.Since, unix(now)-maxEventAge) {
		return
	}
	about := "cut short " + jobs.Label(cmp.Or(j.Line, j.Key))
	if !f.mayHint(about, last.End) {
		return
	}

	run := jobs.RunOf(last, now)
	text := fmt.Sprintf("job %s was cut short: its command succeeded, but left child processes that were stopped%s", j.title(),
		whereAndWhen(run))
	text += "\nIf those processes do part of the job's work, add --wait-children to the job's flags."
	f.hint(j, event{Kind: kindCutShort, Text: text, Page: pageOf(j.Key, run)})
	f.Hints[about] = unix(now)
}

// ofAbsentMachines reports the machines that have stopped asking for a job that they declare. All jobs of a machine in
// one namespace share one hint.
func (f *finder) ofAbsentMachines(j *jobView, r *reported) {
	absent := strings.ToValidUTF8(j.Absent, "?") // the ledger is JSON
	if absent == r.Absent {
		return
	}
	now, known := unix(f.view.now), strings.Fields(r.Absent)
	r.Absent = absent

	var hosts []string
	for _, host := range strings.Fields(absent) {
		about := "absent " + j.prefix + " " + host
		if !slices.Contains(known, host) && f.mayHint(about, now) {
			hosts, f.Hints[about] = append(hosts, host), now
		}
	}
	if hosts == nil {
		return
	}
	text := fmt.Sprintf("job %s is no longer started by every host that has it in its crontab; missing: %s", j.title(), listed(hosts))
	text += "\nOther hosts still start the job. Check cron on the missing hosts, because their other jobs may be affected too."
	f.hint(j, event{Kind: kindAbsent, Text: text, Page: pageOf(j.Key, nil)})
}
