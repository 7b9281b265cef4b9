package logqueue

import (
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// blocked is an output that takes no line until open is closed.
type blocked struct {
	open  chan struct{}
	lines []string
}

func (b *blocked) Write(line []byte) (int, error) {
	<-b.open
	b.lines = append(b.lines, string(line))
	return len(line), nil
}

func TestAFullQueueReplacesItsOldestLinesByTheirNumber(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const length, excess = 1024, 7
		out := &blocked{open: make(chan struct{})}
		q := New(out)
		q.ReportWith(func(w io.Writer) *slog.Logger { return slog.New(slog.NewJSONHandler(w, nil)) })
		fmt.Fprint(q, "first")
		synctest.Wait()
		var lines []string
		for i := range maxQueued/length + excess {
			lines = append(lines, fmt.Sprintf("%*d", length, i))
			fmt.Fprint(q, lines[i])
		}

		time.AfterFunc(closeTimeout/2, func() { close(out.open) })
		q.Close()
		if out.lines[0] != "first" || !strings.HasSuffix(out.lines[1], `"dropped":7}`+"\n") {
			t.Errorf("the output begins with %q", out.lines[:2])
		}
		if !slices.Equal(out.lines[2:], lines[excess:]) {
			t.Errorf("got %d lines after the report, want the newest %d in their order", len(out.lines)-2, len(lines)-excess)
		}
	})
}

func TestCloseGivesUpOnABlockedOutput(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		out := &blocked{open: make(chan struct{})}
		defer close(out.open)
		q, began := New(out), time.Now()
		fmt.Fprint(q, strings.Repeat("x", 2*maxQueued))
		q.Close()
		if took := time.Since(began); took != closeTimeout {
			t.Errorf("took %v, want %v", took, closeTimeout)
		}
	})
}
