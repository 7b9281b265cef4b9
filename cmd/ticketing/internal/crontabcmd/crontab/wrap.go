package crontab

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/core/calendar/schedule"
)

// Options say how Wrap changes a crontab.
type Options struct {
	Prefix string   // of new keys
	Lock   []string // the lines that run once among all machines: each a line's number, a program's name or a key
	Server []string // flags of run that lead to the server
	// ServerIsDefault is set if Server yields to a line's own variables.
	ServerIsDefault bool
	// NoServer says why there are no such flags. Wrap fails with it if a line needs them.
	NoServer error
	// Passed are further flags of run for new lines. Pass gives them to the others.
	Passed []Flag
	// LeaveManaged leaves the lines of tools such as Ansible alone, and makes it an error to lock one. Otherwise they get a warning.
	LeaveManaged bool
}

// plan is what becomes of a line.
type plan struct {
	*line
	key    string
	isNew  bool // it isn't wrapped yet
	locks  bool // it was named in Options.Lock, or shares its key with such a line
	result string
	undone *Finding // set if a tool would undo the result
}

// Wrap returns the crontab with each job under run, and notes about what it has left alone. It fails if it can't lock a line.
func (f *File) Wrap(o Options) (*File, []Finding, error) {
	err := checkPrefix(o.Prefix)
	if err != nil {
		return nil, nil, err
	}
	if !Writable(f.machine.Program + strings.Join(o.Server, "")) {
		return nil, nil, errors.New("a crontab can't name a path with a backslash or a line break: move the program or the client's files")
	}

	var plans []*plan
	left := map[*line]Finding{} // why a line stays as it is
	for _, l := range f.lines {
		obstacle := l.obstacle()
		switch {
		case obstacle != nil:
			left[l] = *obstacle
		case l.job == nil:
		case l.job.call != nil:
			plans = append(plans, &plan{line: l, key: l.job.call.Key})
		default:
			plans = append(plans, &plan{line: l, key: l.job.newKey(o.Prefix), isNew: true})
		}
	}
	err = f.lock(plans, o.Lock, left)
	if err != nil {
		return nil, nil, err
	}
	err = o.checkServers(plans, left)
	if err != nil {
		return nil, nil, err
	}
	for _, group := range groupBy(plans, func(p *plan) string { return p.key }) {
		err = f.rewrite(group, o, left)
		if err != nil {
			return nil, nil, err
		}
	}

	texts := make([]string, len(f.lines))
	for i, l := range f.lines {
		texts[i] = l.text
	}
	for _, p := range plans {
		texts[p.number-1] = cmp.Or(p.result, p.text)
	}
	wrapped, err := Parse(strings.Join(texts, ""), f.Source, f.machine)
	if err != nil {
		return nil, nil, fmt.Errorf("the wrapped crontab is invalid: %w", err)
	}
	return wrapped, wrapped.notes(plans, left), nil
}

// groupBy returns the items with the same key, in the order of their first ones.
func groupBy[T any](items []T, keyOf func(T) string) (groups [][]T) {
	places := map[string]int{}
	for _, item := range items {
		place := remembered(&places, keyOf(item), func() int { return len(groups) })
		if place == len(groups) {
			groups = append(groups, nil)
		}
		groups[place] = append(groups[place], item)
	}
	return groups
}

// obstacle returns why a line can be neither wrapped nor locked, or nil.
func (l *line) obstacle() *Finding {
	j := l.job
	switch {
	case l.rejected != nil:
		return l.rejected
	case j == nil:
		return nil
	case j.hidesRun:
		return l.finding(hiddenRun, hiddenRunCure)
	case j.times == "@reboot":
		return l.finding("@reboot has no schedule", "")
	case j.noTicks != nil:
		return l.finding(j.noTicks.Error(), "")
	case j.hasCarriageReturn():
		return l.finding(carriageReturn, crlfCure)
	case j.call != nil && j.isBrokenByPercent():
		return l.percentFinding()
	case j.call != nil:
		return nil
	case len(j.script.commands) == 0:
		return l.finding("the entry has no command", "")
	case strings.HasPrefix(j.command, "-"):
		return l.finding("the command starts with an option, which only some crons know", "")
	case !j.env.hasPOSIXShell():
		return l.finding(fmt.Sprintf("SHELL is %s, which may read quotes differently than sh", j.env.get("SHELL")), "Wrap the entry by hand.")
	case j.script.searchesProcesses():
		return l.finding("the command searches the command lines of all processes, and would find ticketing run itself", "Move it into a script.")
	}
	return l.dependsOnCron()
}

// rewrite sets the results of the lines that share a key. Each gets the schedules of all. A line whose result would
// not work stays as it is, and the others are rewritten without it.
func (f *File) rewrite(group []*plan, o Options, left map[*line]Finding) error {
	for slices.ContainsFunc(group, func(p *plan) bool { return p.isNew || p.locks }) {
		schedules := schedulesOf(group)
		var good []*plan
		for _, p := range group {
			command := p.command(schedules, o)
			flaw := f.flawOf(p, command, schedules)
			p.undone = p.managedFinding(command)
			if o.LeaveManaged {
				flaw = cmp.Or(flaw, p.undone)
			}
			switch {
			case flaw == nil:
				p.result = p.text[:p.job.start] + command + p.text[p.job.start+len(p.job.command):]
				good = append(good, p)
			case p.locks:
				return lockError(*flaw)
			default:
				p.result, left[p.line] = "", *flaw
			}
		}
		if len(good) == len(group) {
			break
		}
		group = good
	}
	return nil
}

// schedulesOf returns the different schedules of the lines. A line that has a --schedule keeps to it.
func schedulesOf(group []*plan) (schedules []*schedule.Schedule) {
	now := group[0].job.env.machine.Now
	for _, p := range group {
		ticks := p.job.expected()
		isKnown := slices.ContainsFunc(schedules, func(s *schedule.Schedule) bool { return s.Includes(ticks, now) })
		if !isKnown {
			schedules = append(schedules, ticks)
		}
		if joinedLength(schedules) > schedule.MaxLength {
			break // flawOf rejects them
		}
	}
	return schedules
}

func joinedLength(schedules []*schedule.Schedule) int {
	texts := make([]string, len(schedules))
	for i, s := range schedules {
		texts[i] = s.String()
	}
	return len(schedule.Join(texts...))
}

// command returns the line's new command.
func (p *plan) command(schedules []*schedule.Schedule, o Options) string {
	if p.isNew {
		return p.wrapped(schedules, o)
	}
	return p.edited(schedules, o)
}

// wrapped returns the command of a line that run starts from now on.
//
// Unless the script is simple, the same shell gets the same text, so its meaning doesn't depend on how lex has read it.
// The input stays at the end, where cron gives it to run, and run to the shell.
func (p *plan) wrapped(schedules []*schedule.Schedule, o Options) string {
	j := p.job
	words := []string{written(j.env.machine.Program), "run", written(p.key)}
	if !p.locks {
		words = append(words, "--watch-only")
	}
	words = append(words, p.addedFlags(schedules, Run{})...)
	words = append(words, o.serverFlags(p)...)
	words = append(words, o.passedFlags(j.env)...)
	words = append(words, "--")

	if j.script.isSimple(j.env) {
		return strings.Join(append(words, j.command), " ")
	}
	code, comment := j.codeAndComment()
	return strings.Join(append(words, shellOfLine, "-c", singleQuoted(code)), " ") + comment + j.input
}

// givesServer reports whether a line gets the flags of Server. A wrapped line gets them only with its lock, and if it has none.
func (o Options) givesServer(p *plan) bool {
	if !p.isNew {
		return p.locks && len(p.job.call.Server) == 0
	}
	return !o.ServerIsDefault || len(p.ownServer()) == 0
}

// ownServer returns the client flags that the line has already, also through the crontab's variables.
func (p *plan) ownServer() []string {
	if !p.isNew {
		return p.job.call.Server
	}
	env := p.job.env
	byVariables, _ := env.machine.ParseRun([]string{"key", "--", "true"}, env.get)
	return byVariables.Server
}

// serverFlags returns the client flags that the line gets. A locked line names even the default server, so that it
// keeps running when a client file is installed later. If there is one already, only the user can choose.
func (o Options) serverFlags(p *plan) (words []string) {
	var flags []string
	if o.givesServer(p) {
		flags = o.Server
	}
	isChosen := NamesServer(o.Server) && sameServer(o.Server, p.ownServer())
	isOnlyChoice := len(p.job.otherServers()) == 0 && !p.job.mayHaveHiddenVariables()
	if p.locks && !NamesServer(flags) && !NamesServer(p.ownServer()) && (isChosen || isOnlyChoice) {
		flags = slices.Concat(defaultAddr, flags)
	}
	for _, flag := range flags {
		words = append(words, written(flag))
	}
	return words
}

// passedFlags returns the flags of Passed. Unless they have a --late-after, it adds one that allows for a random delay.
func (o Options) passedFlags(env *environment) (words []string) {
	for _, flag := range o.Passed {
		words = append(words, writtenAll(flag.Words()...))
	}
	hasLateAfter := slices.ContainsFunc(o.Passed, func(f Flag) bool { return f.Name == "--late-after" })
	if !hasLateAfter && env.randomDelay() > 0 {
		words = append(words, "--late-after", env.lateAfterDelay())
	}
	return words
}

// checkServers finds the lines that won't ask the server of the options. For one that is locked that is an error,
// because a lock on another server keeps no machine from running.
func (o Options) checkServers(plans []*plan, left map[*line]Finding) error {
	for _, p := range plans {
		if o.givesServer(p) && o.NoServer != nil {
			return o.NoServer
		}
		if p.isNew || o.givesServer(p) || len(o.Server) == 0 || p.job.call.err != nil {
			continue
		}
		own := p.job.call.Server
		isMeant := sameServer(own, o.Server) || o.ServerIsDefault && len(own) > 0
		differs := p.finding("its client flags differ from those of this command, so it may use another server",
			"Change them in the entry or in this command.")
		switch {
		case isMeant:
		case p.locks:
			return lockError(*differs)
		default:
			left[p.line] = *differs
		}
	}
	return nil
}

// addedFlags returns the flags that the line needs besides those that it has.
func (p *plan) addedFlags(schedules []*schedule.Schedule, has Run) (words []string) {
	j, m := p.job, p.job.env.machine
	present, _ := m.ticks(has.Schedule, j.expected().Zone().String())
	for _, ticks := range schedules {
		isPresent := present != nil && present.Includes(ticks, m.Now)
		if !isPresent && !has.HasOtherPeriod {
			words = append(words, "--schedule", written(ticks.String()))
		}
	}

	// Debian's cron ignores CRON_TZ and TZ, but passes them on, and run follows them.
	inherited := j.env.inheritedZone()
	getsFirstSchedule := has.Schedule == "" && len(words) > 0
	if getsFirstSchedule && has.Zone == "" && inherited != "" && inherited != j.env.cronZone() {
		words = append(words, "--zone", written(j.env.cronZone()))
	}
	if p.locks && j.isDispatcher() && !has.WaitsForChildren { // its tasks may outlast its next scheduled time
		words = append(words, "--wait-children")
	}
	return words
}

// edited returns the command of a line that starts run already. It changes only the key and the flags.
func (p *plan) edited(schedules []*schedule.Schedule, o Options) string {
	text, c := p.job.command, p.job.call
	if c.err != nil {
		return text
	}
	added := append(p.addedFlags(schedules, c.Run), o.serverFlags(p)...)
	if len(added) > 0 {
		text = text[:c.dashes] + strings.Join(added, " ") + " " + text[c.dashes:]
	}
	for _, w := range slices.Backward(c.flags) {
		flag, _, _ := strings.Cut(w.text, "=")
		switch {
		case p.locks && flag == "--watch-only":
			text = text[:w.start] + strings.TrimLeft(text[w.end:], blanks)
		case w == c.key && p.key != c.Key:
			text = text[:w.start] + written(p.key) + text[w.end:]
		}
	}
	return text
}

// flawOf reads a new command as cron and run will, and returns what would keep it from working, or nil.
func (f *File) flawOf(p *plan, command string, schedules []*schedule.Schedule) *Finding {
	if command == p.job.command && !p.locks {
		return nil
	}
	if len(schedules) > 1 && joinedLength(schedules) > schedule.MaxLength {
		return p.finding(tooManyTimes, tooManyTimesCure)
	}
	if p.job.padding+len(command) > MaxCommand {
		return p.finding(fmt.Sprintf("with run, the command would exceed cron's limit of %d bytes", MaxCommand), "Move it into a script.")
	}
	j := *p.job
	j.command = command
	j.readCommand()
	l := &line{number: p.number, job: &j}
	if j.call == nil || j.call.Key != p.key || p.locks && j.call.Watched {
		return l.finding("the flags of run are in an unusual form", "Change the entry by hand.")
	}
	if p.isNew {
		problem := j.place().program(f.machine.Program)
		if problem != "" {
			return l.finding(problem, "Install ticketing where all users can run it, such as in /usr/local/bin.")
		}
	}
	problem := l.callProblem()
	if p.locks && l.hasComparableSchedule() {
		problem = cmp.Or(problem, l.zoneProblem())
	}
	if p.locks && !NamesServer(j.call.Server) {
		problem = cmp.Or(problem, l.finding("the entry names no server", "Name it with --client-file or --addr."))
	}
	return problem
}

// notes returns what a user should know about a file that the plans have made.
func (f *File) notes(plans []*plan, left map[*line]Finding) (notes []Finding) {
	for _, finding := range left {
		finding.Problem = "left as it is: " + finding.Problem
		notes = append(notes, finding)
	}
	notes = append(notes, f.ignoredFile()...)
	for _, l := range f.lines {
		notes = appendFound(notes, l.variableNote())
	}
	for _, p := range plans {
		l := f.lines[p.number-1]
		notes = appendFound(notes, l.dashFinding(), l.resultNote(), l.dispatcherNote(), l.machineNote())
		if p.undone != nil && p.result != "" {
			notes = append(notes, *p.undone)
		}
		if !p.isNew || p.result == "" {
			continue
		}
		if p.job.env.readsBashEnv() {
			notes = append(notes, *p.finding("bash now reads BASH_ENV twice: before run, and before the command", "Check that this does no harm."))
		}
	}
	return sorted(append(notes, f.sameLabelNotes()...))
}
