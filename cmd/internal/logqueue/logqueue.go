// Package logqueue buffers the server's log, so that the server keeps working when nothing is reading its output.
//
// Any goroutine may log, including one that serves many clients or holds a mutex, so only the queue's own goroutine ever waits
// for the output. When the queue is full, it drops the oldest lines, because the newest ones would explain why a server has
// stopped.
package logqueue

import (
	"bytes"
	"io"
	"log/slog"
	"sync"
	"time"
)

const (
	// maxQueued is how many bytes wait for the output. The newest line stays even if it is longer.
	maxQueued = 1 << 20
	// closeTimeout is how long Close waits for the output.
	closeTimeout = 2 * time.Second
)

// Queue is a writer that never blocks. Each call of Write is a line, which it passes on whole and in order, or drops.
type Queue struct {
	out  io.Writer
	done chan struct{} // closed when all lines are written after Close

	mu      sync.Mutex
	changed sync.Cond
	lines   [][]byte
	size    int // of lines, in bytes
	dropped int // just before lines[0]
	report  *slog.Logger
	closed  bool
}

// New returns a queue that writes to out until Close.
func New(out io.Writer) *Queue {
	q := &Queue{out: out, done: make(chan struct{})}
	q.changed.L = &q.mu
	q.ReportWith(func(out io.Writer) *slog.Logger { return slog.New(slog.NewTextHandler(out, nil)) })
	go q.run()
	return q
}

// ReportWith sets the format of the message that takes the place of dropped lines.
func (q *Queue) ReportWith(newLogger func(io.Writer) *slog.Logger) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.report = newLogger(q.out)
}

// Write queues a line. It never fails.
func (q *Queue) Write(line []byte) (int, error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for len(q.lines) > 0 && q.size+len(line) > maxQueued {
		q.removeOldest()
		q.dropped++
	}
	q.lines = append(q.lines, bytes.Clone(line))
	q.size += len(line)
	q.changed.Signal()
	return len(line), nil
}

func (q *Queue) removeOldest() []byte {
	line := q.lines[0]
	q.lines[0] = nil
	q.lines = q.lines[1:]
	q.size -= len(line)
	return line
}

func (q *Queue) run() {
	defer close(q.done)
	for {
		q.mu.Lock()
		for len(q.lines) == 0 && !q.closed {
			q.changed.Wait()
		}
		if len(q.lines) == 0 {
			q.mu.Unlock()
			return
		}
		line := q.removeOldest()
		dropped, report := q.dropped, q.report
		q.dropped = 0
		q.mu.Unlock()

		if dropped > 0 {
			report.Error("log lines were dropped, because the output was blocked: check the program that reads it", "dropped", dropped)
		}
		_, _ = q.out.Write(line) // there is no other place to report an error
	}
}

// Close waits until the queued lines are written, but at most closeTimeout. Nothing can interrupt a blocked write, so
// the queue's goroutine then stays until the process exits.
func (q *Queue) Close() {
	q.mu.Lock()
	q.closed = true
	q.changed.Signal()
	q.mu.Unlock()

	select {
	case <-q.done:
	case <-time.After(closeTimeout):
	}
}
