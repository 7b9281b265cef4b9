package label

import (
	"regexp"
	"strings"
	"sync"
)

// This file finds the commands of a shell's script. Unlike the reader of crontabs, it expands nothing, so no variable's
// value can reach a label. It stops where it could take data for a program.

// command is a program with its arguments, without quotes and redirections.
type command struct {
	words   []string
	after   string // the operator before it, or ""
	isGlued bool   // no blank separates it from the word before that operator
}

var (
	redirection = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^(?:\d*(?:>>|>&|>\||<<<|<<|<&|<>|>|<)|&>>?)[ \t]*`)
	})
	operator = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^(?:&&|\|\||\|&|[&|;()])`) })
)

// split returns the commands of a script's first line, as far as they are certain.
func split(text string) (commands []command) {
	var c command
	inTest := false // between [[ and ]], where operators start no command
	for {
		rest := strings.TrimLeft(text, " \t")
		if rest == "" || rest[0] == '#' || rest[0] == '\n' {
			return append(commands, c)
		}
		op, redirect := operator().FindString(rest), redirection().FindString(rest)
		isOperator := op != "" && redirect == "" && !strings.HasPrefix(rest, "((")
		if isOperator {
			followsWord := len(rest) == len(text) && len(c.words) > 0
			text = rest[len(op):]
			if !inTest {
				commands = append(commands, c)
				c = command{after: op, isGlued: followsWord && !strings.HasPrefix(text, " ")}
			}
			continue
		}

		word, length := readWord(rest[len(redirect):])
		hasPatterns := word == "case" && len(withoutPrefix(c.words)) == 0
		if length == 0 || hasPatterns {
			return commands
		}
		text = rest[len(redirect)+length:]
		inTest = word == "[[" || inTest && word != "]]"
		if redirect == "" {
			c.words = append(c.words, word)
		}
	}
}

// Unquoted returns a word of a shell without its quotes, or "" if that isn't certain. It expands nothing.
func Unquoted(raw string) string {
	word, length := readWord(raw)
	if length < len(raw) {
		return ""
	}
	return word
}

// readWord returns the first word of a text without its quotes. Substitutions stay as they are written. The length is 0 if
// the word is empty or doesn't end.
func readWord(text string) (word string, length int) {
	var b strings.Builder
	inQuotes := false // double ones
	for length < len(text) {
		rest := text[length:]
		c, n := rest[0], 1
		switch {
		case !inQuotes && strings.IndexByte(" \t\n|&;<>)", c) >= 0:
			return b.String(), length
		case !inQuotes && strings.HasPrefix(rest, "$'"): // shells disagree about its end
			return "", 0
		case c == '\\' && len(rest) > 1 && (!inQuotes || strings.IndexByte("$`\"\\", rest[1]) >= 0):
			b.WriteByte(rest[1])
			n = 2
		case c == '"':
			inQuotes = !inQuotes
		case c == '\'' && !inQuotes:
			n = enclosed(rest, 0)
			b.WriteString(strings.Trim(rest[:n], "'"))
		case opens(rest), c == '(' && !inQuotes:
			n = enclosed(rest, 0)
			b.WriteString(rest[:n])
		default:
			b.WriteByte(c)
		}
		if n == 0 {
			return "", 0
		}
		length += n
	}
	if inQuotes {
		return "", 0
	}
	return b.String(), length
}

// opens reports whether a text starts with a substitution.
func opens(text string) bool {
	return text[0] == '`' || strings.HasPrefix(text, "$(") || strings.HasPrefix(text, "${")
}

var closers = map[byte]byte{'\'': '\'', '"': '"', '`': '`', '(': ')', '{': '}'}

// enclosed returns the length of the quotes, parentheses or substitution that a text starts with, or 0 if they don't end.
func enclosed(text string, depth int) int {
	start := len(text) - len(strings.TrimPrefix(text, "$"))
	closer := closers[text[start]]
	isCode := closer == ')' || closer == '}'
	for i := start + 1; i < len(text) && depth < maxDepth; {
		c, n := text[i], 1
		switch {
		case c == closer:
			return i + 1
		case closer == '\'':
		case c == '\\':
			n = 2
		case opens(text[i:]), isCode && strings.IndexByte(`'"(`, c) >= 0:
			n = enclosed(text[i:], depth+1)
		}
		if n == 0 {
			return 0
		}
		i += n
	}
	return 0
}
