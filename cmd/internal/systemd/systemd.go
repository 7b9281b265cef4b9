// Package systemd reports to systemd that the server has started and that it still works, and gives the journal
// the level of each log line. Start reading at Supervise.
package systemd

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"
)

const (
	// openedInterval is the time between two checks whether the data is open.
	openedInterval = 50 * time.Millisecond
	// startSilence is how long a server may make no progress while it opens its data.
	startSilence = 5 * time.Minute
	// extendInterval is the time between two checks for such progress.
	extendInterval = time.Second
)

// Server is a server that systemd supervises.
type Server interface {
	// Opened reports whether the server's data is open.
	Opened() bool
	// Opening returns a number that changes while the server gets on with opening its data. ok is false
	// after an attempt has failed.
	Opening() (progress uint64, ok bool)
	// Ping returns if the server works. It blocks if the server hangs.
	Ping()
}

// Supervise reports READY when the server's data is open, then WATCHDOG at half the interval that systemd
// asks for, until the context ends. A cluster's first node is ready before the others run. Without systemd,
// Supervise does nothing.
func Supervise(ctx context.Context, s Server, log *slog.Logger) {
	if !awaitOpened(ctx, s, func() { extend(log) }) {
		return
	}
	if sent, err := daemon.SdNotify(false, daemon.SdNotifyReady); err != nil {
		log.Warn("cannot notify systemd", "error", err)
		return
	} else if !sent {
		return
	}
	interval, err := daemon.SdWatchdogEnabled(false)
	if err != nil {
		log.Warn("invalid watchdog interval from systemd", "error", err)
	}
	if interval == 0 {
		return
	}
	for wait(ctx, interval/2) {
		s.Ping()
		notify(log, daemon.SdNotifyWatchdog)
	}
}

// Restarting gives a server that starts again within its process time for that. The watchdog stays on meanwhile.
func Restarting(log *slog.Logger) {
	notify(log, daemon.SdNotifyWatchdog)
	extend(log)
}

func extend(log *slog.Logger) {
	notify(log, fmt.Sprintf("EXTEND_TIMEOUT_USEC=%d", startSilence.Microseconds()))
}

// awaitOpened waits until the server's data is open, and returns false if the context ends first. It calls
// extend when the opening takes long, and again after each progress. Otherwise systemd would kill a server
// with much data and little processor time, and the next start would begin the same work again.
func awaitOpened(ctx context.Context, s Server, extend func()) bool {
	var last uint64
	extended, checked := false, time.Now()
	for !s.Opened() {
		if !wait(ctx, openedInterval) {
			return false
		}
		if time.Since(checked) < extendInterval {
			continue
		}
		checked = time.Now()
		progress, ok := s.Opening()
		advanced := !extended || progress != last
		if ok && advanced {
			extend()
			extended, last = true, progress
		}
	}
	return true
}

// notify sends a message that is repeated, so that a single failure doesn't matter.
func notify(log *slog.Logger, message string) {
	if _, err := daemon.SdNotify(false, message); err != nil {
		log.Debug("cannot notify systemd", "error", err)
	}
}

// wait returns false if the context ends first.
func wait(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}
