package crontab

import (
	"slices"
	"strings"
)

// This file finds the parts of a script that decide its exit code. Unlike shell.go, it keeps groups together.

// stage is a simple command, or a group such as ( ... ) or if ... fi.
type stage struct {
	text     string    // as it is written, with its redirections
	start    int       // of text in the script
	commands []command // one, unless it is a group
	then     string    // the operator that follows, or ""
}

// pipeline is the stages that | connects.
type pipeline []stage

// chain is the pipelines that && and || connect.
type chain []pipeline

func (p pipeline) last() stage  { return p[len(p)-1] }
func (p pipeline) then() string { return p.last().then }
func (c chain) then() string    { return c[len(c)-1].then() }

var (
	openingWords = strings.Fields("{ if for while until")
	closingWords = strings.Fields("} fi done")
)

// depthChange returns how many groups the command and its operator open, less those that they close.
func (c command) depthChange() (change int) {
	for _, w := range c.words {
		if slices.Contains(openingWords, w.raw) {
			change++
		}
		if slices.Contains(closingWords, w.raw) {
			change--
		}
		if !slices.Contains(leadingWords, w.raw) {
			break
		}
	}
	switch c.then {
	case "(":
		change++
	case ")":
		change--
	}
	return change
}

// chainsOf returns the chains of a script, or nil if it has syntax that this file doesn't know.
func chainsOf(code string, s script) []chain {
	isUnknown := func(c command) bool {
		return c.then == ";;" || slices.ContainsFunc(c.words, func(w word) bool {
			return w.raw == "case" || w.raw == "[[" && c.words[len(c.words)-1].raw != "]]" || strings.HasSuffix(w.raw, "()")
		})
	}
	if s.isOpen || slices.ContainsFunc(s.commands, isUnknown) {
		return nil
	}

	var stages []stage
	first, start, depth := 0, 0, 0
	for i, c := range s.commands {
		depth += c.depthChange()
		isLast := i == len(s.commands)-1
		if !isLast && (depth > 0 || c.then == ")") {
			continue
		}
		end, then := c.thenAt, c.then
		if then == "" || then == ")" {
			end, then = s.end, ""
		}
		text := strings.TrimLeft(code[start:end], blanks)
		stages = append(stages, stage{trimBlanks(text), end - len(text), s.commands[first : i+1], then})
		first, start = i+1, end+len(then)
	}
	if depth != 0 {
		return nil
	}
	pipelines := cutAfter[pipeline](stages, func(s stage) bool { return s.then != "|" && s.then != "|&" })
	return cutAfter[chain](pipelines, func(p pipeline) bool { return p.then() != "&&" && p.then() != "||" })
}

// trimBlanks removes the blanks at the end, except an escaped one.
func trimBlanks(text string) string {
	trimmed := strings.TrimRight(text, blanks)
	if strings.HasSuffix(trimmed, `\`) {
		return text
	}
	return trimmed
}

// cutAfter divides items into parts that each end with an item for which ends is true.
func cutAfter[Part ~[]T, T any](items []T, ends func(T) bool) (parts []Part) {
	first := 0
	for i, item := range items {
		if ends(item) || i == len(items)-1 {
			parts = append(parts, items[first:i+1])
			first = i + 1
		}
	}
	return parts
}

// conditions are the programs that answer a question with their exit code.
var conditions = strings.Fields("test [ [[ which type hash mountpoint pgrep pidof on_ac_power ping systemd-detect-virt")

// name returns the name of the command's program, behind its launchers, or "".
func (c command) name() string {
	programs := c.programs()
	if len(programs) == 0 {
		return ""
	}
	return nameOf(programs[len(programs)-1])
}

func (c command) hasWord(texts ...string) bool {
	return slices.ContainsFunc(c.words, func(w word) bool { return slices.Contains(texts, w.text) })
}

// hasSwitch reports whether a word such as -qv has the letter.
func (c command) hasSwitch(letter string) bool {
	return slices.ContainsFunc(c.words, func(w word) bool { return shortSwitches().MatchString(w.raw) && strings.Contains(w.raw, letter) })
}

func (c command) isGrep() bool { return slices.Contains([]string{"grep", "egrep", "fgrep"}, c.name()) }

func (c command) isCondition() bool {
	name := c.name()
	switch {
	case name == "":
		return false
	case c.hasLeadingNot() || strings.HasPrefix(c.words[0].raw, "(("):
		return true
	case c.isGrep():
		discards := slices.ContainsFunc(c.outputs, func(w word) bool { return w.text == "/dev/null" })
		isAsked := discards || c.then == "&&" || c.then == "||"
		return c.hasSwitch("q") || c.hasWord("--quiet") || isAsked && !c.hasSwitch("v")
	case name == "flock": // of a descriptor, without a command
		return digits().MatchString(c.words[len(c.words)-1].raw) && !c.hasWord("-c")
	}
	asksForProgram := name == "command" && c.hasSwitch("v")
	asksForUnit := name == "systemctl" && c.hasWord("is-active", "is-enabled")
	return slices.Contains(conditions, name) || asksForProgram || asksForUnit
}

// isWork reports whether the command does more than prepare or ask. A program in a variable counts too.
func (c command) isWork() bool {
	isUnnamed := c.name() == "" && len(c.programs()) > 0
	isEndless := c.name() == "yes" // it always ends with SIGPIPE
	return !c.isCondition() && !isEndless && (isUnnamed || !isPreparation(c.name()))
}

func (s stage) isWork() bool { return slices.ContainsFunc(s.commands, command.isWork) }

func (p pipeline) isCondition() bool {
	last := p.last()
	return p[0].commands[0].hasLeadingNot() || !last.isWork() && slices.ContainsFunc(last.commands, command.isCondition)
}

// falseCode returns the exit code with which a condition says no. Any other failure is an error. It returns "" for a
// condition that has no errors.
func (p pipeline) falseCode() string {
	if p[0].commands[0].hasLeadingNot() {
		return ""
	}
	commands := p.last().commands
	c := commands[slices.IndexFunc(commands, command.isCondition)]
	switch {
	case c.name() == "command", c.name() == "type": // shells differ in their codes
		return ""
	case c.name() == "mountpoint":
		return "32"
	case c.hasWord("is-active") && c.name() == "systemctl":
		return "3"
	}
	return "1"
}

func (c command) hasLeadingNot() bool { return len(c.words) > 0 && c.words[0].raw == "!" }

func (p pipeline) isWork() bool { return !p.isCondition() && slices.ContainsFunc(p, stage.isWork) }
func (c chain) isWork() bool    { return slices.ContainsFunc(c, pipeline.isWork) }

// is reports whether the chain is one of these commands, and nothing else.
func (c chain) is(texts ...string) bool {
	return len(c) == 1 && len(c[0]) == 1 && slices.Contains(texts, c[0][0].text)
}
