package systemd

import (
	"bytes"
	"io"
	"os"
	"regexp"
	"sync"

	"github.com/coreos/go-systemd/v22/journal"
)

// WithLevels returns a writer that tells the journal the level of each line, if out is standard error and systemd has
// connected that to the journal. Otherwise, it returns out. Each call of Write must consist of whole lines.
func WithLevels(out io.Writer) io.Writer {
	// JOURNAL_STREAM is inherited, so it may describe a parent's output. An invalid value counts as another stream.
	isJournal, _ := journal.StderrIsJournalStream()
	if !isJournal || out != io.Writer(os.Stderr) {
		return out
	}
	return leveled{out}
}

// leveled begins each line with a prefix of sd-daemon(3), which the journal removes again.
type leveled struct{ out io.Writer }

// Write writes one message.
func (l leveled) Write(message []byte) (int, error) {
	prefix := prefixOf(message)
	var marked []byte
	for line := range bytes.Lines(message) {
		marked = append(marked, prefix...)
		marked = append(marked, line...)
	}
	if _, err := l.out.Write(marked); err != nil {
		return 0, err
	}
	return len(message), nil
}

// levelAtStart finds the level in a log line of either format, or in a command's warning. Only the time precedes it,
// so a client's text can't change it.
var levelAtStart = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^(?:time=\S+ level=|\{"time":"[^"]*","level":")?(DEBUG|INFO|WARN|ERROR|warning:)`)
})

// prefixOf returns the prefix for a message. One without a level says why the server has failed.
func prefixOf(message []byte) string {
	var level string
	if match := levelAtStart().FindSubmatch(message); match != nil {
		level = string(match[1])
	}
	switch level {
	case "DEBUG":
		return "<7>"
	case "INFO":
		return "<6>"
	case "WARN", "warning:":
		return "<4>"
	}
	return "<3>"
}
