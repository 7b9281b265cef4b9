package crontab

import (
	"slices"
	"strings"
)

// Cron ends a command at its first unescaped %, and makes the rest its input. Few people mean that.

// inputReaders are the programs whose input people write into a crontab.
var inputReaders = strings.Fields(`cat tee mail mailx sendmail mutt wall write logger sh bash psql mysql mariadb sqlite3 redis-cli
	ftp sftp nc bc sed awk tr sort wc grep read xargs`)

// innerScript returns the script that does the job's work, with or without run.
func (j *job) innerScript() script {
	if j.call != nil {
		return j.call.script()
	}
	return j.script
}

// isBrokenByPercent reports whether the job certainly doesn't do what was meant: the % is inside quotes, a
// substitution, the flags of run, or a format of date.
func (j *job) isBrokenByPercent() bool {
	if j.input == "" {
		return false
	}
	inner := j.innerScript()
	isDate := func(c command) bool {
		return slices.ContainsFunc(c.programs(), func(w word) bool { return nameOf(w) == "date" })
	}
	endsWithDate := len(inner.commands) > 0 && isDate(inner.commands[len(inner.commands)-1])
	cutsCall := j.call != nil && j.call.isCut
	return j.script.isOpen || inner.isOpen || cutsCall || endsWithDate && !j.hasPercentInComment()
}

func (j *job) hasPercentInComment() bool { return j.script.hasComment || j.innerScript().hasComment }

// hasStrayPercent reports whether the job has an unescaped % that is probably a mistake.
func (j *job) hasStrayPercent() bool {
	readsInput := slices.Contains(inputReaders, j.program())
	losesSyntax := strings.ContainsAny(j.input, "|&>") && !strings.HasSuffix(j.input, "%")
	isMeant := j.input == "" || j.hasPercentInComment() || readsInput && !losesSyntax
	return j.isBrokenByPercent() || !isMeant
}

func (l *line) percentFinding() *Finding {
	cure := `Write each % as \%.`
	isAfterQuote := l.job.call != nil && !l.job.script.isOpen && strings.HasSuffix(strings.TrimSuffix(l.job.command, l.job.input), "'")
	if isAfterQuote {
		cure = `Write each % as \%, and move the quote before the first one to the end of the command.`
	}
	if isAfterQuote && strings.Contains(l.job.input, "'") {
		cure += ` Write each ' that it passes as '\''.`
	}
	if !l.job.isBrokenByPercent() {
		cure += ` If the rest is meant as input, write: printf 'TEXT\n' | COMMAND`
	}
	return l.finding("cron ends the command at the unescaped %, and makes the rest its input", cure)
}
