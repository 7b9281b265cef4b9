package nodeconfig

import (
	"errors"
	"log/slog"
	"strings"
)

// maxReturned limits the reason for a return to the previous settings, in bytes. All nodes report it.
const maxReturned = 400

// errEnded stands in for the error of a start that never returned.
var errEnded = errors.New("the process ended while it was starting")

// StartFunc starts a server with a configuration, and returns it with its log. After an error, it must have
// released everything, because it may be called again.
type StartFunc func(*Loaded) (Server, *slog.Logger, error)

// Start loads the configuration and starts the server. If that fails with new settings, it tries the
// previous and then the installed ones. If all fail, it returns the first error: config.Faults, or that of start.
func (m *Manager) Start(start StartFunc) error {
	m.busy <- struct{}{}
	defer m.release()

	l, err := load(m.sources)
	if l.record == nil {
		return m.try(l, err, start)
	}

	first := m.tryNewest(l, err, start)
	if first == nil {
		return nil
	}
	for _, to := range fallbacksOf(l.record) {
		r := *l.record
		r.Starting = errors.Is(first, errEnded) // don't try them again before the next apply
		r.Fallback, r.Returned = to, shortened(first)
		next, err := l.with(&r)
		if m.try(next, err, start) == nil {
			return nil
		}
	}
	if errors.Is(first, errEnded) { // so the settings were not the cause
		l.record.Starting = false
		return m.tryNewest(l, err, start)
	}
	return first
}

// tryNewest starts the server with all settings of its revision. If the node has never started with them, the
// record tells the next process about a crash.
func (m *Manager) tryNewest(l *Loaded, loadErr error, start StartFunc) error {
	if l.record.Starting {
		return errEnded
	}

	r := *l.record
	r.Previous, r.Fallback, r.Returned = nil, noFallback, ""
	next := l
	if len(l.record.Previous) > 0 || l.record.Fallback != noFallback {
		next, loadErr = l.with(&r)
	}
	if len(l.record.Previous) == 0 {
		return m.try(next, loadErr, start)
	}

	trial := *l.record
	trial.Starting = true
	_ = l.store.writeRecord(&trial) // a full disk must not prevent the start
	err := m.try(next, loadErr, start)
	if err != nil {
		_ = l.store.writeRecord(l.record) // at worst, the next start uses the previous settings
	}
	return err
}

func fallbacksOf(r *record) []fallback {
	var list []fallback
	if len(r.Previous) > 0 {
		list = append(list, previousSettings)
	}
	if len(r.Files) > 0 {
		list = append(list, installedSettings)
	}
	return list
}

// try starts the server with a configuration, unless loading it has failed.
func (m *Manager) try(l *Loaded, loadErr error, start StartFunc) error {
	if loadErr != nil {
		return loadErr
	}
	m.started.Store(l)
	m.running.Store(l)
	server, log, err := start(l)
	if err != nil {
		return err
	}
	m.server, m.log = server, log
	m.rememberRevocations(nil, l)
	m.settle(l)
	return nil
}

// shortened returns an error as one short line.
func shortened(err error) string {
	text := strings.ReplaceAll(err.Error(), "\n", "; ")
	if len(text) > maxReturned {
		text = strings.ToValidUTF8(text[:maxReturned], "") + "…"
	}
	return text
}
