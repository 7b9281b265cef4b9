package crontab

import (
	"fmt"
	"regexp"
	"strings"
	"sync"
)

// A tool such as Ansible writes its lines again at its next run. That removes run, and so the lock.

// manager is the tool that writes a line.
type manager struct {
	tool string // "" for none
	id   string // by which Salt finds the line again, or ""
}

var (
	// jobMarker is above the one job that it marks. Variables and comments can come between them.
	jobMarker = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^#\s*(Ansible|Puppet|Chef)(?: Name)?: `)
	})
	saltMarker = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^#.*SALT_CRON_IDENTIFIER:(.*)`)
	})
	blockStart = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?i)^#\s*begin (whenever) generated tasks|^#\s*begin (ansible) managed block`)
	})
	blockEnd = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?i)^#\s*end (whenever generated tasks|ansible managed block)`)
	})
	// restMarker marks all lines below it.
	restMarker = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?i)^#.*\b(?:managed|generated) by (ansible|puppet|chef|salt)|^#\s*(ansible) managed`)
	})
	// notManaged matches a comment that says the opposite.
	notManaged = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?i)(\bnot|n't|no longer) (managed|generated)`)
	})

	toolNames = map[string]string{"ansible": "Ansible", "puppet": "Puppet", "chef": "Chef", "salt": "Salt", "whenever": "whenever"}
)

// markers is what the comments that were read so far say about the next job.
type markers struct {
	job         manager
	block, rest string
}

func (m *markers) read(comment string) {
	toolOf := func(match []string) string { return toolNames[strings.ToLower(strings.Join(match[1:], ""))] }
	switch {
	case jobMarker().MatchString(comment):
		m.job = manager{tool: toolOf(jobMarker().FindStringSubmatch(comment))}
	case saltMarker().MatchString(comment):
		m.job = manager{"Salt", strings.TrimSpace(saltMarker().FindStringSubmatch(comment)[1])}
	case blockStart().MatchString(comment):
		m.block = toolOf(blockStart().FindStringSubmatch(comment))
	case blockEnd().MatchString(comment):
		m.block = ""
	case restMarker().MatchString(comment) && !notManaged().MatchString(comment):
		m.rest = toolOf(restMarker().FindStringSubmatch(comment))
	default:
		commented, _ := cutTimes(contentOf(strings.TrimPrefix(comment, "#")))
		if checkTimes(commented, false) == nil { // the tool has disabled its job
			m.job = manager{}
		}
	}
}

// next returns the manager of the job that follows.
func (m *markers) next() manager {
	marked := m.job
	m.job = manager{}
	switch {
	case marked.tool != "":
		return marked
	case m.block != "":
		return manager{tool: m.block}
	}
	return manager{tool: m.rest}
}

// anyMachine is the machine's name in a key that a tool writes to several machines. The shell finds it, so it works with each tool.
const anyMachine = "$(uname -n)"

// forAnyMachine returns a command of the job in which anyMachine replaces this machine's name in the key.
func (j *job) forAnyMachine(command string) string {
	c := findCall(lex(command, j.env), j.env)
	if c == nil || !c.hasKey() || c.key.expands {
		return command
	}
	shared, namesMachine := strings.CutSuffix(c.Key, "@"+j.env.machine.nameInKeys())
	if !namesMachine {
		return command
	}
	return command[:c.key.start] + written(shared) + "@" + anyMachine + command[c.key.end:]
}

// managedFinding says what to put into the line's tool so that it writes a command. It returns nil if the line has no
// tool, or has that command already.
func (p *plan) managedFinding(command string) *Finding {
	j := p.job
	if p.manager.tool == "" || command == j.command {
		return nil
	}
	problem := p.manager.tool + " manages the entry, and its next run would undo the change"
	if p.locks {
		problem += ", so that the job runs without its lock"
	}
	return p.finding(problem, p.manager.advice(j.forAnyMachine(command)))
}

// advice returns a sentence, and below it the command in the language of the tool.
func (m manager) advice(command string) string {
	const format = "Put this into %s, apply it, and run \"ticketing crontab check --declare\" on each host:%s"
	switch m.tool {
	case "Ansible":
		tag := ""
		if jinjaSyntax().MatchString(command) {
			tag = "!unsafe "
		}
		return fmt.Sprintf(format, "the cron task", example("job: "+tag+yamlString(command)))
	case "Puppet":
		return fmt.Sprintf(format, "the cron resource", example("command => "+rubyString(command)+","))
	case "Chef":
		return fmt.Sprintf(format, "the cron resource", example("command "+rubyString(command)))
	case "whenever": // it escapes each % itself, and the command has its job template and its redirections already
		call := "command " + rubyString(strings.ReplaceAll(command, `\%`, "%")) + ", job_template: nil, output: {}"
		return fmt.Sprintf(format, "config/schedule.rb in place of the job", example(call))
	}
	name := example("- name: " + saltString(command))
	if m.id == "" {
		return fmt.Sprintf(format, "the cron.present state, remove the old entry with cron.absent", name)
	}
	// Without the old identifier, Salt would add a second line.
	return fmt.Sprintf(format, "the cron.present state", name+example("- identifier: "+saltString(m.id)))
}

var jinjaSyntax = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`\{[{%#]`) })

func yamlString(text string) string { return "'" + strings.ReplaceAll(text, "'", "''") + "'" }

func saltString(text string) string {
	if jinjaSyntax().MatchString(text) {
		return "{% raw %}" + yamlString(text) + "{% endraw %}"
	}
	return yamlString(text)
}

// rubyString returns a literal of Ruby, which is also one of Puppet.
func rubyString(text string) string {
	return "'" + strings.NewReplacer(`\`, `\\`, "'", `\'`).Replace(text) + "'"
}
