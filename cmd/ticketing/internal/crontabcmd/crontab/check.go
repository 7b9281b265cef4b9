package crontab

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/core/calendar/schedule"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/clientlib/clientfile"
)

// Finding is something that keeps a job from running or makes it skip.
type Finding struct {
	Line    int // 0 for the whole file
	Problem string
	Cure    string // a sentence, or ""
	IsNote  bool   // the job runs, but the reader may expect more

	CannotConnect bool // the entry's user couldn't connect to the server
}

func (l *line) finding(problem, cure string) *Finding {
	return &Finding{Line: l.number, Problem: problem, Cure: cure}
}

func (l *line) note(problem, cure string) *Finding {
	return &Finding{Line: l.number, Problem: problem, Cure: cure, IsNote: true}
}

// example returns a line to copy, for the end of a cure.
func example(text string) string { return "\n    " + text }

// appendFound appends the findings that are not nil.
func appendFound(findings []Finding, more ...*Finding) []Finding {
	for _, finding := range more {
		if finding != nil {
			findings = append(findings, *finding)
		}
	}
	return findings
}

func sorted(findings []Finding) []Finding {
	slices.SortStableFunc(findings, func(a, b Finding) int { return cmp.Compare(a.Line, b.Line) })
	return findings
}

const (
	carriageReturn = "the line has a Windows line ending (CRLF), which cron makes part of the command"
	hiddenRun      = "ticketing run is inside quotes or a variable, so its flags can't be read"
	hiddenRunCure  = "Start the command with ticketing run, and put the rest after its --."

	tooManyTimes     = "so many entries share this key that their times don't fit into one job"
	tooManyTimesCure = "Join them with lists, such as 0,30 in the minute, or give them different commands or keys."
)

func (j *job) hasCarriageReturn() bool { return strings.HasSuffix(j.command, "\r") }

// CheckOptions say what the caller of Check knows.
type CheckOptions struct {
	Declared  bool // the jobs are declared, so the server knows all lines of a key
	HasServer bool // the caller has client flags, so the default server is probably wrong
}

// Check returns the findings in the order of their lines.
func (f *File) Check(o CheckOptions) []Finding {
	findings := f.ignoredFile()
	var scheduled []*line
	for _, l := range f.lines {
		findings = appendFound(findings, l.findings(o)...)
		if l.hasComparableSchedule() {
			scheduled = append(scheduled, l)
		}
	}
	for _, group := range groupBy(scheduled, func(l *line) string { return l.job.call.Key }) {
		findings = append(findings, f.checkKey(group, o)...)
	}
	return sorted(append(findings, f.asWrapped().sameLabelNotes()...))
}

// findings returns what is wrong with a line by itself. Some entries are nil.
func (l *line) findings(o CheckOptions) []*Finding {
	j := l.job
	switch {
	case l.rejected != nil:
		return []*Finding{l.rejected}
	case j == nil:
		return []*Finding{l.variableNote()}
	case j.hasCarriageReturn():
		return []*Finding{l.finding(carriageReturn, crlfCure)}
	case j.input != "" && !j.env.machine.Cron.endsAtPercent(): // the shell gets more than was read here
		return nil
	case j.isBrokenByPercent():
		return []*Finding{l.percentFinding()}
	}

	var findings []*Finding
	if j.hasStrayPercent() {
		findings = append(findings, l.percentFinding())
	}
	findings = append(findings, l.startProblem(), l.dashFinding(), l.resultNote())
	switch {
	case j.hidesRun:
		return append(findings, l.note(hiddenRun, hiddenRunCure))
	case j.call == nil && j.noTicks != nil && j.times != "@reboot":
		return append(findings, l.note(j.noTicks.Error(), ""))
	case j.call == nil:
		return findings
	}
	return append(findings, l.callProblem(), l.serverProblem(o), l.keyProblem(), l.childrenProblem(), l.timesProblem(o),
		l.dispatcherNote(), l.delayNote())
}

// callProblem returns why run would refuse its flags or lack its client's files, or nil.
func (l *line) callProblem() *Finding {
	c := l.job.call
	switch {
	case c.isUnknown():
		return l.note("the key or a flag of ticketing run is only known when the job starts, so it can't be checked",
			"Write its value into the entry.")
	case c.err != nil:
		return l.finding("invalid arguments of run: "+c.err.Error(), `See "ticketing run --help".`)
	case !wire.ValidKey(c.Key):
		return l.finding("invalid key", "Use 1 to 128 bytes of UTF-8, without spaces.")
	}
	if c.Schedule != "" {
		_, err := c.env.machine.ticks(c.Schedule, c.zone())
		if err != nil {
			return l.finding(err.Error(), fmt.Sprintf("Write --schedule %s --zone %s.", written(l.job.times), l.job.env.cronZone()))
		}
	}
	return cmp.Or(l.clientProblem(), l.unnamedServerProblem())
}

// clientProblem returns why the line's user can't use the files that lead to the server, or nil.
func (l *line) clientProblem() *Finding {
	c, at := l.job.call, l.job.place()
	if len(l.job.script.commands) > 1 {
		at.directory = "" // cd may have changed it
	}
	for _, file := range c.Files {
		problem := at.file(file, mayRead)
		if problem != "" {
			return l.cannotConnect("run can't reach its server: "+problem, l.job.clientFileCure(file))
		}
	}
	file := at.resolve(c.ClientFile)
	if !isReadableFile(file) {
		return nil
	}
	_, err := clientfile.Read(file)
	if err != nil {
		return l.cannotConnect("run can't reach its server: "+err.Error(), "Install the client file again.")
	}
	return nil
}

// clientFileCure says how the job's user gets a file that they can't read.
func (j *job) clientFileCure(file string) string {
	if file == clientfile.Packaged && !isMissing(file) {
		return fmt.Sprintf("Give the user a copy, and name that instead: sudo install -m 600 -o %[1]s %[2]s ~%[1]s/ticketing.json",
			j.user, file)
	}
	return "Correct the path, or install a client file for this user: ticketing generate installer BUNDLE --client NAME --user " + j.user
}

func (l *line) serverProblem(o CheckOptions) *Finding {
	c := l.job.call
	if !o.HasServer || len(c.Server) > 0 || c.err != nil || c.isUnknown() || l.unnamedServerProblem() != nil {
		return nil
	}
	return l.finding("the entry has no connection flags and cron doesn't pass on your variables, so the job would connect to this host without a client token",
		"Add --client-file to its flags, or set "+clientfile.Env+" at the top of the crontab.")
}

func (l *line) keyProblem() *Finding {
	c, m := l.job.call, l.job.env.machine
	namesMachine := m.withoutMachine(c.Key) != c.Key || strings.Contains(strings.ToLower(c.key.raw), "hostname") && c.key.expands
	switch {
	case c.err != nil:
		return nil
	case !c.Watched && namesMachine:
		return l.finding(fmt.Sprintf("the entry uses a lock, but its key %s contains a host name, so other hosts don't share the lock", c.Key),
			fmt.Sprintf("To run it on only one of your hosts, use: ticketing crontab wrap --install --lock %d. "+
				"To run it on every host, add --watch-only.", l.number))
	}
	return l.machineNote()
}

// machineNote returns a note if the line watches the key of another machine, or nil.
// Only the user knows whether this is that machine with a new name, or a clone of it.
func (l *line) machineNote() *Finding {
	if l.job == nil || l.job.call == nil || !l.job.call.Watched {
		return nil
	}
	c, m := l.job.call, l.job.env.machine
	made := madeKey().FindStringSubmatch(c.Key)
	if made == nil || made[2] == "" || made[2] == m.nameInKeys() || made[2] == m.Name {
		return nil
	}
	return l.note(fmt.Sprintf("the key %s names another host, whose successes hide this one's failures", c.Key),
		fmt.Sprintf("Write the key %s@%s, and declare the crontab again. If this host is a clone and %s still exists, that is all you need to do.\n",
			made[1], m.nameInKeys(), made[2])+
			"  If this host was renamed, its old jobs trigger alerts until you run:"+example("ticketing jobs forget --machine "+made[2]))
}

func (l *line) childrenProblem() *Finding {
	c := l.job.call
	switch {
	case c.err != nil || c.Watched || c.WaitsForChildren || !c.LimitsChildren:
		return nil
	case l.job.isDispatcher():
		return l.finding("the command can start tasks in the background, and --kill-after stops them soon after the command has ended",
			"Add --wait-children.")
	case !c.script().leavesChildren():
		return nil
	}
	return l.finding("the command puts a program into the background, and --kill-after stops it soon after the command has ended",
		"Remove the &, or add --wait-children.")
}

// timesProblem returns why the line's times can't be watched, or nil. checkKey compares them with --schedule.
func (l *line) timesProblem(o CheckOptions) *Finding {
	j := l.job
	switch {
	case j.call.err != nil || j.call.isUnknown():
		return nil
	case j.call.Schedule != "" && j.times == "@reboot":
		return l.note("cron starts the entry at boot, but the job is skipped if it has already succeeded for the latest time in --schedule",
			"To run it at each boot, remove --schedule.")
	case j.call.Schedule != "" && j.noTicks != nil:
		return l.finding("the entry's times differ from its --schedule: "+j.noTicks.Error(), "Correct the times, or remove --schedule.")
	case j.call.Schedule == "" && j.noTicks == nil && o.Declared:
		return l.note("the entry has no --schedule, so the server can't tell when to expect it", fmt.Sprintf("Add --schedule %s.", written(j.times)))
	}
	return nil
}

// flagTicks returns the ticks of the line's --schedule, or nil if it has no valid one.
func (j *job) flagTicks() *schedule.Schedule {
	if j.call == nil || j.call.Schedule == "" {
		return nil
	}
	ticks, _ := j.env.machine.ticks(j.call.Schedule, j.call.zone())
	return ticks
}

func (l *line) hasComparableSchedule() bool {
	j := l.job
	return j != nil && j.ticks != nil && j.flagTicks() != nil && j.call.err == nil && !j.call.isUnknown()
}

// isRetry reports whether cron starts the job more often than its --schedule on purpose: its --late-after allows for that.
func (j *job) isRetry() bool {
	wanted, now := j.flagTicks(), j.env.machine.Now
	if wanted == nil || j.ticks == nil || j.call.LateAfter == 0 {
		return false
	}
	asInCron, _ := j.env.machine.ticks(j.call.Schedule, j.env.cronZone())
	return !asInCron.Includes(j.ticks, now) && retries(j.ticks, wanted, j.call.LateAfter, now)
}

// expected returns the ticks at which the job is meant to run, or nil. They are the line's own, unless it is a retry.
func (j *job) expected() *schedule.Schedule {
	if j.isRetry() {
		return j.flagTicks()
	}
	return j.ticks
}

// checkKey compares the --schedule and the zone of the lines that share a key with their times.
func (f *File) checkKey(group []*line, o CheckOptions) (findings []Finding) {
	var times []string
	var locked []*line
	for _, l := range group {
		times = append(times, l.job.expected().String())
		skips := !l.job.call.Watched && !l.job.call.Again && !l.job.isRetry()
		if skips {
			locked = append(locked, l)
		}
	}
	all := schedule.Join(times...)
	all = all[:min(len(all), schedule.MaxLength+1)] // each line reads it, and this much is invalid already
	for _, l := range group {
		findings = appendFound(findings, l.scheduleProblem(all, o), l.zoneProblem(), l.copyProblem(group[0]))
	}
	return append(findings, f.overlaps(locked)...)
}

// copyProblem finds a wrapped line that was copied for another command. In a key that Wrap has made, that is never meant.
func (l *line) copyProblem(first *line) *Finding {
	if !madeKey().MatchString(l.job.call.Key) || l.job.work() == first.job.work() {
		return nil
	}
	return l.note(fmt.Sprintf("line %d has the same key for another command, so the two count as one job", first.number),
		"Write the entry without ticketing run, and wrap the crontab again.")
}

// scheduleProblem compares the line's --schedule with its own times, and with those of all lines of its key.
func (l *line) scheduleProblem(allTimes string, o CheckOptions) *Finding {
	j, m := l.job, l.job.env.machine
	all, err := m.ticks(allTimes, j.env.cronZone())
	if err != nil {
		return l.finding(tooManyTimes, tooManyTimesCure)
	}
	given, _ := m.ticks(j.call.Schedule, j.env.cronZone())
	var flags []string
	for part := range strings.SplitSeq(allTimes, "; ") {
		flags = append(flags, "--schedule "+written(part))
	}
	cure := "Write " + strings.Join(flags, " ")

	switch {
	case j.isRetry(), given.Same(all, m.Now), sameTicks(given, all, m.Now):
		return nil
	case !given.Includes(j.ticks, m.Now):
		return l.finding(fmt.Sprintf("cron starts the entry at '%s', but its --schedule is '%s'", j.times, given), cure+".")
	case !all.Includes(given, m.Now):
		return l.finding(fmt.Sprintf("its --schedule is '%s', but this file starts the job only at '%s'", given, all), cure+".")
	case !given.Includes(all, m.Now) && !o.Declared:
		return l.finding("another entry starts the same key at other times, which are missing from this entry's --schedule",
			cure+", or use --declare.")
	}
	return nil
}

func (l *line) zoneProblem() *Finding {
	j, m := l.job, l.job.env.machine
	asInCron, _ := m.ticks(j.call.Schedule, j.env.cronZone())
	if j.isRetry() || asInCron.Same(j.flagTicks(), m.Now) {
		return nil
	}
	problem := fmt.Sprintf("cron reads the times in %s, but run reads its --schedule in %s", j.env.cronZone(), j.call.zone())
	if j.call.Zone == "" {
		problem += ": run follows CRON_TZ and TZ, which this cron only passes on"
	}
	return l.finding(problem, fmt.Sprintf("Write --zone %s.", j.env.cronZone()))
}
