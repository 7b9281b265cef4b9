package grouping

import (
	"strings"
	"unicode/utf8"
)

// IsPattern reports whether a text that a user searches for stands for several keys.
func IsPattern(text string) bool { return strings.Contains(text, "*") }

// Match reports whether a whole text matches a pattern, in which "*" stands for any text and "?" for one character. It takes at most
// len(pattern) * len(text) steps.
func Match(pattern, text string) bool {
	star, retry := -1, 0 // the last * of the pattern, and the end of its match in the text
	p, t := 0, 0
	for t < len(text) {
		_, size := utf8.DecodeRuneInString(text[t:])
		switch {
		case p < len(pattern) && pattern[p] == '*':
			star, retry = p, t
			p++
		case p < len(pattern) && pattern[p] == '?':
			p, t = p+1, t+size
		case p < len(pattern) && pattern[p] == text[t]:
			p, t = p+1, t+1
		case star >= 0:
			_, size := utf8.DecodeRuneInString(text[retry:])
			retry += size
			p, t = star+1, retry
		default:
			return false
		}
	}
	return strings.Trim(pattern[p:], "*") == ""
}
