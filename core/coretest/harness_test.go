package coretest

import (
	"bytes"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// logBuffer collects the log of all nodes.
type logBuffer struct {
	mu sync.Mutex
	bytes.Buffer
}

func (b *logBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.Buffer.Write(p)
}

// logTo makes the nodes log to memory, for saveHistory. With RAFT_LOG set, that includes raft's own messages.
func logTo(_ *testing.T, c *Config) *logBuffer {
	b := &logBuffer{}
	if os.Getenv("HISTORIES") == "" {
		return b
	}
	level := slog.LevelInfo
	if os.Getenv("RAFT_LOG") != "" {
		level = slog.LevelDebug
	}
	c.Logger = slog.New(slog.NewTextHandler(b, &slog.HandlerOptions{Level: level}))
	return b
}

// saveHistory writes the history of a failed test to the directory HISTORIES, if it is set. A seed
// alone doesn't reproduce a failure, because it doesn't control raft's own timers.
func saveHistory(t *testing.T, r Result, logs *logBuffer) {
	dir := os.Getenv("HISTORIES")
	if dir == "" {
		t.Log("set HISTORIES to a directory to save the history")
		return
	}
	var b bytes.Buffer
	for _, what := range r.Faults {
		fmt.Fprintln(&b, what)
	}
	for _, o := range r.Cluster.History.Operations() {
		fmt.Fprintln(&b, o.String())
	}
	for _, grant := range r.Cluster.Ledger.Grants() {
		fmt.Fprintf(&b, "%+v\n", grant)
	}
	b.Write(logs.Bytes())
	path := filepath.Join(dir, fmt.Sprintf("%s.txt", filepath.Base(t.Name())))
	if err := os.WriteFile(path, b.Bytes(), 0o600); err != nil {
		t.Error(err)
		return
	}
	t.Logf("saved the history to %s", path)
}
