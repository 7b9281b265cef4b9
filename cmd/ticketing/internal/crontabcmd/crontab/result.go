package crontab

import (
	"strings"

	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// Run records a line's exit code. This file finds the lines whose exit code isn't that of their work, and writes a
// corrected line for the user to copy. Nothing here changes a crontab.

// caveat is a reason for which the exit code misleads.
type caveat struct {
	code    string // for the job's page
	problem string
}

var (
	pipeCaveat       = caveat{jobs.CaveatPipe, "a failure counts as a success, because only the last program of a pipe decides the exit code"}
	filterCaveat     = caveat{jobs.CaveatFilter, "grep decides the exit code, so a successful run can trigger an alert, and a failure can count as a success"}
	sequenceCaveat   = caveat{jobs.CaveatSequence, "a failure counts as a success, because the command after ; decides the exit code"}
	fallbackCaveat   = caveat{jobs.CaveatFallback, "a failure counts as a success, because the command after || decides the exit code"}
	backgroundCaveat = caveat{jobs.CaveatBackground, "a failure counts as a success, because & drops the exit code"}
	dashCaveat       = caveat{jobs.CaveatBackground, "a failure counts as a success, because dash reads &> as & and drops the exit code"}
	conditionCaveat  = caveat{jobs.CaveatCondition, "the entry exits with 1 if its condition is false, which counts as a failure and triggers an alert"}
	ownLockCaveat    = caveat{jobs.CaveatOwnLock, "flock exits with 1 while an earlier run has its file, which counts as a failure and triggers an alert"}
)

// caveats returns why the job's exit code misleads, and the job's command with the corrections. An entry that its
// shell can't run has none, because its failures are real.
func (j *job) caveats() (caveats []caveat, command string) {
	c := j.call
	isReadable := j.env.hasPOSIXShell() && !j.hidesRun && !j.hasStrayPercent() && (c == nil || c.err == nil && len(c.command) > 0)
	if !isReadable || j.bashism().breaksEntry {
		return nil, ""
	}
	code := strings.TrimSuffix(j.work(), j.input)
	x := &corrector{env: j.env, caveats: &caveats, acceptsOne: c != nil && c.AcceptsOne}
	corrected, needsBash := x.script(code)
	if len(caveats) == 0 {
		return nil, ""
	}

	start, end := 0, len(code)
	if c != nil {
		start, end = c.command[0].start, c.command[len(c.command)-1].end
	}
	switch {
	case needsBash:
		corrected = inBash(corrected)
	case c != nil && !lex(corrected, j.env).isSimple(j.env):
		corrected = shellOfLine + " -c " + singleQuoted(corrected)
	}
	return caveats, j.command[:start] + corrected + j.command[end:]
}

// caveatCode returns the code of the job's first caveat, or "".
func (j *job) caveatCode() string {
	caveats, _ := j.caveats()
	if len(caveats) == 0 {
		return ""
	}
	return caveats[0].code
}

// resultNote says where the line's exit code isn't that of its work, or is 1 on purpose. It returns nil for other lines.
func (l *line) resultNote() *Finding {
	j := l.job
	if j == nil || l.rejected != nil || j.noTicks != nil && j.call == nil {
		return nil
	}
	caveats, command := j.caveats()
	if len(caveats) == 0 {
		return nil
	}
	problems := make([]string, len(caveats))
	for i, c := range caveats {
		problems[i] = c.problem
	}

	cure := "To report the job's real exit code, write:" + example(strings.TrimLeft(l.text[:j.start], blanks)+command)
	switch {
	case j.padding+len(command) > MaxCommand:
		cure = "Move the command into a script that exits with the job's real exit code."
	case l.manager.tool != "":
		cure = "To report the job's real exit code, make " + l.manager.tool + " write this command:" + example(j.forAnyMachine(command))
	}
	// Tabs would be printed as escapes.
	return l.note(strings.Join(problems, "\n"), strings.ReplaceAll(cure, "\t", " "))
}
