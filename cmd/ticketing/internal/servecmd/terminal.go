package servecmd

import (
	"io"
	"os"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
)

// loggedTerminals name the terminal that a container gets from "docker run -t", which also feeds its log. The first is
// unreadable if process 1 belongs to another user. The terminal of "docker exec -t" is a different one.
var loggedTerminals = []string{"/proc/1/fd/1", "/dev/console"}

// isUnloggedTerminal reports whether output goes only to a person's screen, so that it may contain a secret.
func isUnloggedTerminal(output io.Writer) bool {
	file, isFile := output.(*os.File)
	if !isFile || !cli.IsTerminalStream(file) || os.Getpid() == 1 {
		return false
	}
	own, err := file.Stat()
	if err != nil {
		return false
	}
	for _, name := range loggedTerminals {
		logged, err := os.Stat(name)
		if err == nil && os.SameFile(own, logged) {
			return false
		}
	}
	return true
}
