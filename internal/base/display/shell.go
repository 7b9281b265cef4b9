package display

import (
	"strings"

	"github.com/ticketing-io/ticketing/internal/base/lazy"
)

var plainWord = lazy.MustCompile(`^[\w./-]+$`)

// ShellWord quotes a text for a command that people copy into a shell.
func ShellWord(text string) string {
	if plainWord.MatchString(text) {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}
