package crontab

import (
	"regexp"
	"slices"
	"strings"
	"sync"
)

// This file reads as much of the shell's language as it takes to find programs and the flags of run. If it misreads
// a script, a key gets a worse name or a finding is missed. The script's meaning doesn't depend on it: see wrapped.

// script is a command of a crontab line, up to its input.
type script struct {
	commands []command
	// isOpen is set if its quotes or parentheses don't match, or if it ends after an operator that needs more.
	isOpen bool
	// hasSyntax is set if it has an operator or a redirection.
	hasSyntax  bool
	hasComment bool
	// end is where its last word ends. Only blanks and a comment follow.
	end int
}

// command is a program with its arguments.
type command struct {
	words   []word
	outputs []word // the files that it is redirected to
	then    string // the operator that follows, or ""
	thenAt  int    // its position in the crontab's command
	// redirections are their operators, each with the word that follows as it is written, such as "2>&1".
	redirections []string
	// expansions are the outermost ones in all its words, such as "$HOME" or "{a,b}".
	expansions []string
}

type word struct {
	text       string // without quotes, and with the expansions that are known
	raw        string // as the shell gets it
	start, end int    // in the crontab's command
	expands    bool   // its value can depend on the time: it has a variable, a substitution or a pattern
	isUnknown  bool   // text is not its value, or it can be several words
}

// unescaped returns what Debian's cron makes of a command, and for each byte and the end, its position in the command.
func unescaped(command string) (text string, positions []int) {
	var b strings.Builder
	for i := 0; i < len(command); i++ {
		positions = append(positions, i)
		isEscape := strings.HasPrefix(command[i:], `\%`) || strings.HasPrefix(command[i:], `\\`)
		if isEscape {
			i++
		}
		b.WriteByte(command[i])
	}
	return b.String(), append(positions, len(command))
}

var (
	redirection = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^(?:\d*(?:>>|>&|>\||<<<|<<|<&|<>|>|<)|&>>?)`)
	})
	operator  = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^(?:&&|\|\||\|&|;;|[&|;()])`) })
	parameter = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^\$(?:[A-Za-z_]\w*|[0-9@*#?$!-])`)
	})
	braceList = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^\{[^{}\s'"]*(?:,|\.\.)[^{}\s'"]*\}`)
	})
)

type lexer struct {
	text       string
	positions  []int
	at         int
	env        *environment
	isOpen     bool
	expanded   int      // bytes of the values so far
	expansions []string // of the current command
}

// maxExpanded limits the bytes that variables add to one command. Further values count as unknown.
const maxExpanded = 4 * maxValue

// lex reads a command as it is written in a crontab.
func lex(written string, env *environment) (s script) {
	x := &lexer{env: env}
	x.text, x.positions = unescaped(written)
	var c command
	var redirect string // the redirection that waits for its file
	for {
		rest := strings.TrimLeft(x.text[x.at:], blanks)
		x.at = len(x.text) - len(rest)
		if rest == "" || rest[0] == '#' {
			s.hasComment = rest != ""
			break
		}
		isArithmetic := strings.HasPrefix(rest, "((")
		switch {
		case redirection().MatchString(rest):
			redirect, s.hasSyntax = redirection().FindString(rest), true
			x.at += len(redirect)
		case operator().MatchString(rest) && !isArithmetic:
			c.then, s.hasSyntax = operator().FindString(rest), true
			c.thenAt = x.positions[x.at]
			x.at += len(c.then)
			if redirect != "" {
				c.redirections = append(c.redirections, redirect+c.then)
			}
			c.expansions, x.expansions = x.expansions, nil
			s.commands = append(s.commands, c)
			c, redirect = command{}, ""
		case redirect == "":
			c.words = append(c.words, x.word())
		default:
			target := x.word()
			if strings.HasSuffix(redirect, ">") {
				c.outputs = append(c.outputs, target)
			}
			c.redirections, redirect = append(c.redirections, redirect+target.raw), ""
		}
		s.end = x.positions[x.at]
	}

	if len(c.words)+len(c.outputs) > 0 {
		c.expansions = x.expansions
		s.commands = append(s.commands, c)
	}
	last := ""
	if len(s.commands) > 0 {
		last = s.commands[len(s.commands)-1].then
	}
	s.isOpen = x.isOpen || redirect != "" || last == "&&" || last == "||" || last == "|" || !s.parenthesesMatch()
	return s
}

// lexInner reads a script inside a command, from which cron has already removed its escapes.
func lexInner(text string, env *environment) script {
	return lex(strings.ReplaceAll(text, `\`, `\\`), env)
}

func (s script) parenthesesMatch() bool {
	depth := 0
	for _, c := range s.commands {
		switch {
		case slices.ContainsFunc(c.words, func(w word) bool { return w.raw == "case" }): // its patterns end with one
			return true
		case c.then == "(":
			depth++
		case c.then == ")":
			depth--
		}
	}
	return depth == 0
}

// word reads the next word. It moves on by at least one byte.
func (x *lexer) word() (w word) {
	start := x.at
	var value strings.Builder
	inQuotes := false // double ones
	for x.at < len(x.text) {
		rest := x.text[x.at:]
		c, length := rest[0], 1
		endsWord := strings.IndexByte(" \t|&;<>)", c) >= 0
		if endsWord && !inQuotes {
			break
		}
		switch {
		case c == '\\' && len(rest) > 1 && (!inQuotes || strings.IndexByte("$`\"\\", rest[1]) >= 0):
			value.WriteByte(rest[1])
			length = 2
		case c == '"':
			inQuotes = !inQuotes
		case c == '\'' && !inQuotes:
			length = x.closed(rest, 1, '\'')
			value.WriteString(strings.TrimSuffix(rest[1:length], "'"))
		case c == '$' || c == '`' || c == '(' && !inQuotes:
			length = x.expansion(rest, inQuotes)
			x.expansions = append(x.expansions, rest[:length])
			text, known := x.env.expand(rest[:length])
			x.expanded += len(text)
			known = known && x.expanded <= maxExpanded
			if !known {
				text = rest[:length]
			}
			value.WriteString(text)
			splits := !inQuotes && (text == "" || strings.ContainsAny(text, " \t*?["))
			w.expands, w.isUnknown = true, w.isUnknown || !known || splits
		case c == '~' && x.at == start:
			home, known := x.env.lookup("HOME")
			value.WriteString(home)
			w.isUnknown = !known || !strings.HasPrefix(rest, "~/")
		case !inQuotes && strings.IndexByte("*?[{", c) >= 0:
			if list := braceList().FindString(rest); list != "" {
				x.expansions = append(x.expansions, list)
			}
			value.WriteByte(c)
			w.expands, w.isUnknown = true, true
		default:
			value.WriteByte(c)
		}
		x.at += length
	}
	x.isOpen = x.isOpen || inQuotes
	w.text, w.raw = value.String(), x.text[start:x.at]
	w.start, w.end = x.positions[start], x.positions[x.at]
	return w
}

// expansion returns the length of what a text starts with: a variable, a substitution, or something in parentheses.
func (x *lexer) expansion(text string, inQuotes bool) int {
	switch {
	case text[0] == '`':
		return x.closed(text, 1, '`')
	case text[0] == '(':
		return x.closed(text, 1, ')')
	case strings.HasPrefix(text, "$("):
		return x.closed(text, 2, ')')
	case strings.HasPrefix(text, "${"):
		return x.closed(text, 2, '}')
	case strings.HasPrefix(text, "$'") && !inQuotes:
		return x.closed(text, 2, '\'')
	}
	return max(1, len(parameter().FindString(text)))
}

// closed returns the position after the byte that closes what a text opens before from. Without one, the script is open.
func (x *lexer) closed(text string, from int, closer byte) int {
	hasEscapes := text[0] != '\''
	hasQuotes := closer == ')' || closer == '}'
	for i := from; i < len(text); {
		c := text[i]
		switch {
		case c == closer:
			return i + 1
		case c == '\\' && hasEscapes:
			i += 2
		case hasQuotes && (c == '"' || c == '\''):
			i += x.closed(text[i:], 1, c)
		case (hasQuotes || closer == '"') && (c == '$' || c == '`'), closer == ')' && c == '(':
			i += x.expansion(text[i:], closer == '"')
		default:
			i++
		}
	}
	x.isOpen = true
	return len(text)
}

// isStatic reports whether the script has no expansion. Only then is it certain where its comment begins.
func (s script) isStatic() bool {
	for _, c := range s.commands {
		if c.then == "(" || anyExpands(c.words) || anyExpands(c.outputs) {
			return false
		}
	}
	return !s.isOpen
}

func anyExpands(words []word) bool {
	return slices.ContainsFunc(words, func(w word) bool { return w.expands })
}

// leavesChildren reports whether the script can end before a program that it has started with &.
func (s script) leavesChildren() (leaves bool) {
	for _, c := range s.commands {
		waits := len(c.words) == 1 && c.words[0].raw == "wait"
		leaves = leaves && !waits || c.then == "&"
	}
	return leaves
}

var plainWord = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[\w@+:,./-]+$`) })

// singleQuoted returns a text in quotes for the shell. It adds no backslash that cron would remove, and keeps the text's own pairs.
func singleQuoted(text string) string { return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'" }

// written returns a value as a word of a crontab's command. The value must be Writable.
func written(value string) string {
	if plainWord().MatchString(value) {
		return value
	}
	return strings.ReplaceAll(singleQuoted(value), "%", `'\%'`) // outside the quotes, the shell removes a backslash that cron has left
}

// Writable reports whether a value can be part of a crontab's command. Crons disagree about backslashes.
func Writable(value string) bool { return !strings.ContainsAny(value, "\\\n\r\x00") }
