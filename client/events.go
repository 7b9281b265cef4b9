package client

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"reflect"
	"time"
)

// EventKind is the type of an Event.
type EventKind uint8

const (
	// EventAcquire reports that Acquire returned. Took is the duration of the call, Err its error.
	EventAcquire EventKind = iota
	// EventRelease reports that Release returned. Took is the duration of the call, Err its error.
	EventRelease
	// EventCompensation reports the release of a lock that no ticket holds, such as one that
	// was granted too late, or was lost. Err is the error of that release.
	EventCompensation
	// EventCompensationDropped reports that too many such releases were pending. The key stays
	// locked until the lease expires.
	EventCompensationDropped
	// EventDial reports that a connection attempt ended. Took includes the handshake. Err is nil if
	// the attempt succeeded.
	EventDial
	// EventSessionClosed reports that a connection was closed because of Err. Took is how long it
	// was open.
	EventSessionClosed
	// EventLeader reports that the broker now sends its requests to Node.
	EventLeader
	// EventRenew reports that a renewal by a caller or by Hold ended. Took is its duration, Err
	// its error.
	EventRenew
	// EventIdentity reports that the cluster of Node was restored or has moved, or is a different cluster than the
	// broker has used so far. The text of Err says what has changed, and what the broker does about it. The event also
	// reports an address in a replaced client file that the broker ignores.
	EventIdentity
)

// String returns the name of the kind, for logs and labels.
func (k EventKind) String() string {
	names := [...]string{"acquire", "release", "compensation", "compensation dropped", "dial", "session closed", "leader", "renew", "identity"}
	if int(k) < len(names) {
		return names[k]
	}
	return "unknown"
}

// Event reports one operation, for the metrics of an application.
type Event struct {
	Kind EventKind
	Key  string        // key of the lock; empty for connections
	Node string        // address of the node; empty if there was none
	Took time.Duration // duration of the operation
	Err  error         // nil on success
}

// Stats are the current counters of a broker.
type Stats struct {
	Sessions             int    // open connections that completed the handshake
	Serving              bool   // a connection can take requests, or a full server has closed an idle one and the next call reconnects
	Pending              int    // acquires without an answer, sent or not
	Held                 int    // tickets that hold a lock
	Compensations        int    // pending releases of locks that no ticket holds
	CompensationsDropped uint64 // total of such releases that were dropped
}

// maxNotes is the number of notes that can wait for a slow logger or event function. More are
// dropped.
const maxNotes = 256

// note is an event of the broker itself, with a log message. A separate goroutine delivers
// notes, so that a slow logger or event function doesn't block a session.
type note struct {
	Event
	level   slog.Level
	text    string // log message; if empty, nothing is logged
	givenUp uint64 // in a warning about a release that was given up: how many were so far
}

// levelOf returns the log level for the end of a session. It is debug if the broker closed the
// session itself, or if the leader changed.
func levelOf(err error) slog.Level {
	for _, quiet := range []error{errRetired, errReplaced, errBrokerClosed, errMoved, errCrowded, errOtherIdentity} {
		if errors.Is(err, quiet) {
			return slog.LevelDebug
		}
	}
	return slog.LevelWarn
}

// note queues n for the reporter. Callers hold b.mu.
func (b *Broker) note(n note) {
	if b.notesClosed || n.text == "" && b.cfg.Events == nil {
		return
	}
	select {
	case b.notes <- n:
	default:
	}
}

// programLogger returns Config.Logger, or else the logger that the program has passed to slog.SetDefault, or nil.
// It never returns slog's built-in logger: unexpected output on stderr makes cron send mail.
func (b *Broker) programLogger() *slog.Logger {
	if b.hasLogger {
		return b.cfg.Logger
	}
	logger := slog.Default()
	isBuiltIn := reflect.TypeOf(logger.Handler()).String() == "*slog.defaultHandler" // slog has no function for this
	if isBuiltIn {
		return nil
	}
	return logger
}

// loudLogger returns Config.Logger, or else slog's default. It is for failures that no caller receives.
func (b *Broker) loudLogger() *slog.Logger {
	if b.hasLogger {
		return b.cfg.Logger
	}
	return slog.Default()
}

// report is the goroutine that passes notes to the application.
func (b *Broker) report() {
	for n := range b.notes {
		if b.cfg.Events != nil {
			b.cfg.Events(n.Event)
		}
		if n.text == "" {
			continue
		}
		attrs := []slog.Attr{slog.String("node", n.Node)}
		if n.Key != "" {
			attrs = append(attrs, slog.String("key", n.Key))
		}
		if n.Took > 0 {
			attrs = append(attrs, slog.Duration("duration", n.Took))
		}
		if n.Err != nil {
			attrs = append(attrs, slog.String("error", n.Err.Error()))
		}
		logger := b.cfg.Logger
		if n.Kind == EventIdentity {
			logger = cmp.Or(b.programLogger(), logger)
		}
		if n.givenUp > 0 {
			logger, attrs = b.loudLogger(), append(attrs, slog.Uint64("total", n.givenUp))
		}
		logger.LogAttrs(context.Background(), n.level, n.text, attrs...)
	}
}
