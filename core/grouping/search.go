package grouping

import (
	"strings"

	"github.com/ticketing-io/ticketing/core/lock"
)

// Finds reports whether the text in a search box finds a name. A pattern must match the whole name, and any other text a part of it.
// The text must be in lower case, and the name's case is ignored. A pattern needn't match a client's process ID.
// The text also finds the key that the libraries' KeyFor makes of it.
func Finds(text, name string) bool {
	name = strings.ToLower(name)
	inKey := AsInKey(text)
	return findsInLower(text, name) || inKey != text && findsInLower(inKey, name)
}

// AsInKey spells a name as KeyFor does at the start of a key.
func AsInKey(name string) string { return strings.ReplaceAll(name, " ", "_") }

func findsInLower(text, name string) bool {
	if IsPattern(text) {
		return Match(text, name) || Match(text, lock.Holder{Name: name}.Program())
	}
	return strings.Contains(name, text)
}

// MatchClient reports whether a pattern is a holder's program, or matches its name without the process ID.
func MatchClient(pattern string, h lock.Holder) bool {
	return Match(pattern, Client(h)) || ProgramOf(h) == pattern
}

// Literal returns the longest text that everything which matches a pattern contains.
func Literal(pattern string) (longest string) {
	for part := range strings.FieldsFuncSeq(pattern, func(r rune) bool { return r == '*' || r == '?' }) {
		if len(part) > len(longest) {
			longest = part
		}
	}
	return longest
}
