package jobs

import (
	"strings"

	"github.com/ticketing-io/ticketing/internal/base/display"
)

// WithKey puts a key in the place of the word KEY, in a text that ends with a command. People can then copy the command.
func WithKey(text, key string) string {
	before, after, found := strings.Cut(text, " KEY")
	switch {
	case !found:
		return text
	case strings.HasPrefix(key, "-"): // it would be read as a flag
		return before + after + " -- " + display.ShellWord(key)
	}
	return before + " " + display.ShellWord(key) + after
}
