package systemd

import (
	"context"
	"log/slog"
	"net"
	"path/filepath"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

type server struct {
	opened atomic.Bool
	hangs  chan struct{} // closed when the server works again

	progress atomic.Uint64
	failed   bool
}

func (s *server) Opening() (uint64, bool) { return s.progress.Load(), !s.failed }

func (s *server) Opened() bool { return s.opened.Load() }
func (s *server) Ping()        { <-s.hangs }

// listen returns a function that receives the next message to systemd, or "" if none arrives in time.
func listen(t *testing.T) func(timeout time.Duration) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "notify")
	socket, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: path, Net: "unixgram"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { socket.Close() })
	t.Setenv("NOTIFY_SOCKET", path)
	return func(timeout time.Duration) string {
		socket.SetReadDeadline(time.Now().Add(timeout))
		message := make([]byte, 100)
		n, _ := socket.Read(message)
		return string(message[:n])
	}
}

// quiet is long enough for a message that must not arrive.
const quiet = 300 * time.Millisecond

// patience limits the wait for a message that must arrive.
const patience = time.Minute

func TestTheServerIsReadyWhenItsDataIsOpen(t *testing.T) {
	next := listen(t)
	s := &server{failed: true}
	done := make(chan struct{})
	go func() { defer close(done); Supervise(t.Context(), s, slog.Default()) }()
	if got := next(quiet); got != "" {
		t.Errorf("before the data is open: %q", got)
	}
	s.opened.Store(true)
	if got := next(patience); got != "READY=1" {
		t.Errorf("got %q, want READY=1", got)
	}
	<-done // without a watchdog, Supervise returns
}

func TestAServerThatHangsStopsNotifyingTheWatchdog(t *testing.T) {
	next := listen(t)
	t.Setenv("WATCHDOG_USEC", "40000")
	s := &server{hangs: make(chan struct{})}
	s.opened.Store(true)
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() { defer close(done); Supervise(ctx, s, slog.Default()) }()
	if got := next(patience); got != "READY=1" {
		t.Errorf("got %q, want READY=1", got)
	}
	if got := next(quiet); got != "" {
		t.Errorf("while the server hangs: %q", got)
	}
	close(s.hangs)
	for range 3 {
		if got := next(patience); got != "WATCHDOG=1" {
			t.Errorf("got %q, want WATCHDOG=1", got)
		}
	}
	cancel()
	<-done
}

func TestASlowStartAsksSystemdForMoreTime(t *testing.T) {
	next := listen(t)
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() { defer close(done); Supervise(ctx, &server{}, slog.Default()) }()
	if got := next(patience); got != "EXTEND_TIMEOUT_USEC=300000000" {
		t.Errorf("got %q", got)
	}
	cancel()
	<-done
}

func TestAStartLastsAsLongAsItMakesProgress(t *testing.T) {
	for name, c := range map[string]struct {
		step   uint64
		failed bool
		killed bool
	}{
		"progress":        {step: 1},
		"no progress":     {killed: true},
		"failed attempts": {step: 1, failed: true, killed: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := &server{failed: c.failed}
			ctx, kill := context.WithCancel(t.Context())
			timeout := time.AfterFunc(90*time.Second, kill) // systemd's default
			opened := make(chan bool)
			go func() { opened <- awaitOpened(ctx, s, func() { timeout.Reset(startSilence) }) }()
			for range 5 {
				time.Sleep(startSilence - 2*extendInterval)
				s.progress.Add(c.step)
			}
			s.opened.Store(true)
			if killed := !<-opened; killed != c.killed {
				t.Errorf("%s: killed is %t", name, killed)
			}
		})
	}
}
