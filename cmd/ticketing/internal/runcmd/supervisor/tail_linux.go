package supervisor

import (
	"bytes"
	"slices"
	"strings"
)

// tail keeps the last bytes of the output, in their order. Up to half of its limit is reserved for errors: a program
// that buffers its stdout writes it last, after the error that ended it.
type tail struct {
	limit  int
	parts  []part
	size   int
	errors int // the bytes of size that are errors
}

// part is a run of bytes of one kind.
type part struct {
	data    []byte
	isError bool
}

func (t *tail) add(p []byte, isError bool) {
	p = p[max(len(p)-t.limit, 0):]
	continuesLast := len(t.parts) > 0 && t.parts[len(t.parts)-1].isError == isError
	if !continuesLast {
		t.parts = append(t.parts, part{isError: isError})
	}
	last := &t.parts[len(t.parts)-1]
	last.data = append(last.data, p...)
	t.size += len(p)
	if isError {
		t.errors += len(p)
	}
	t.trim()
}

// trim drops the oldest bytes that are not reserved.
func (t *tail) trim() {
	for i := 0; t.size > t.limit; i++ {
		p := &t.parts[i]
		n := min(t.size-t.limit, len(p.data))
		if p.isError {
			n = min(n, max(t.errors-t.limit/2, 0))
			t.errors -= n
		}
		p.data = p.data[n:]
		t.size -= n
	}
	t.parts = slices.DeleteFunc(t.parts, func(p part) bool { return len(p.data) == 0 })
}

func (t *tail) bytes() (all []byte) {
	for _, p := range t.parts {
		all = append(all, p.data...)
	}
	return all
}

// errorWords mark the lines that count as errors where stdout and stderr can't be told apart.
var errorWords = []string{"error", "exception", "traceback", "fatal", "panic", "critical", "fail", "denied", "cannot"}

// hasErrorWord ignores case. It uses no regular expression: with that import, Go would run this package's init
// after those of several large libraries.
func hasErrorWord(line []byte) bool {
	lower := strings.ToLower(string(line))
	return slices.ContainsFunc(errorWords, func(word string) bool { return strings.Contains(lower, word) })
}

// tailOfMixed returns the tail of a text that has both stdout and stderr.
func tailOfMixed(text []byte, limit int) []byte {
	t := tail{limit: limit}
	for line := range bytes.Lines(text) {
		// A long line would use up the reserve, and is data rather than a message.
		isError := len(line) <= limit/2 && hasErrorWord(line)
		t.add(line, isError)
	}
	return t.bytes()
}
