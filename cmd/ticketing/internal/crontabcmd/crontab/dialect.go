package crontab

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// Cron is a program that reads crontabs.
type Cron int

// The crons that are tested. Any other one counts as Debian's.
const (
	Debian      Cron = iota
	Cronie           // follows CRON_TZ and RANDOM_DELAY, and reads -n, empty variables and more names in cron.d
	BusyBox          // gives % no meaning, ends a line at any #, continues one after a backslash, and knows only busyBoxVariables
	Supercronic      // gives % no meaning, sets no SHELL, reads up to seven time fields, follows CRON_TZ, and gives all jobs the last values
)

func (c Cron) endsAtPercent() bool { return c == Debian || c == Cronie }

var (
	busyBoxVariables = []string{"MAILTO", "SHELL", "PATH"} // 1.35 ignores PATH too, but other versions may not
	emptyVariable    = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^([A-Za-z_]\w*)\s*=\s*$`)
	})
	// furtherTimeField matches a command's first word that supercronic would read as a sixth time field.
	furtherTimeField = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?i)^(?:[\d*?,/#L-]|sun|mon|tue|wed|thu|fri|sat)+$`)
	})
)

// variable returns the variable that a line sets, or nil.
func (c Cron) variable(content string) *variable {
	empty := emptyVariable().FindStringSubmatch(content)
	if empty != nil && (c == Cronie || c == BusyBox) {
		return &variable{name: empty[1]}
	}
	return parseVariable(content)
}

func (c Cron) ignores(v *variable) bool {
	return c == BusyBox && !slices.Contains(busyBoxVariables, v.name)
}

// withoutOption returns a command without cronie's -n, which mails only the output of a failure. Run passes on the exit code.
func (c Cron) withoutOption(command string) string {
	option, rest := cutField(command)
	if c == Cronie && option == "-n" {
		return rest
	}
	return command
}

// variableNote returns a note if the line sets a variable that cron ignores, or nil.
func (l *line) variableNote() *Finding {
	if l.ignored == "" {
		return nil
	}
	return l.note("BusyBox's crond ignores the variable "+l.ignored, "Set it in front of each command, or use a flag such as --client-file.")
}

// dependsOnCron returns why run would change what the line does under some cron, or nil. The crontab may be meant
// for another machine, such as a container, so this machine's cron doesn't decide.
func (l *line) dependsOnCron() *Finding {
	j := l.job
	first, _ := cutField(j.command)
	code, comment := j.codeAndComment()
	beforeHash, _, hasHash := strings.Cut(code, "#")
	needsQuotes := !j.script.isSimple(j.env)
	quotesInput := needsQuotes && j.input != "" && !strings.Contains(comment, "#")
	switch {
	case j.hasStrayPercent() || quotesInput:
		finding := l.percentFinding()
		finding.Problem = "Debian's " + finding.Problem + ", but BusyBox and supercronic don't"
		finding.Cure += "\n  Under BusyBox or supercronic, move the command into a script."
		return finding
	case needsQuotes && hasHash && !lex(beforeHash, j.env).isOpen:
		return l.finding("BusyBox ends the command at the #, but other crons don't",
			"Put the word into quotes, or move the command into a script.")
	case strings.HasSuffix(j.command, `\`):
		return l.finding("BusyBox continues the line after the backslash, but other crons don't", "Write the command on one line.")
	case furtherTimeField().MatchString(first):
		return l.finding("the command starts like a sixth time field, which only supercronic reads",
			"Use five time fields, or a path for the program.")
	}
	return nil
}

const (
	// maxRandomDelay is cronie's limit of RANDOM_DELAY in minutes.
	maxRandomDelay = 24 * 60
	// startMargin is the default of --late-after, which a delayed job gets on top of its delay.
	startMargin = 5 * time.Minute
)

// randomDelay returns the longest time by which cron delays the job.
func (e *environment) randomDelay() time.Duration {
	text, _ := e.ofCrontab("RANDOM_DELAY")
	minutes, err := strconv.Atoi(text)
	if e.machine.Cron != Cronie || err != nil || minutes < 0 || minutes > maxRandomDelay {
		return 0
	}
	return time.Duration(minutes) * time.Minute
}

// lateAfterDelay returns the value of --late-after that allows for the random delay.
func (e *environment) lateAfterDelay() string {
	return fmt.Sprintf("%.0fm", (e.randomDelay() + startMargin).Minutes())
}

// delayNote returns a note if cron may start the job so late that it pages, or nil.
func (l *line) delayNote() *Finding {
	j := l.job
	allowed := j.call.LateAfter
	if allowed == 0 {
		allowed = startMargin
	}
	if j.call.Schedule == "" || j.env.randomDelay() < allowed {
		return nil
	}
	return l.note("RANDOM_DELAY can start the job after it counts as late", "Write --late-after "+j.env.lateAfterDelay()+".")
}
