package node

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"time"
)

// errStarting is why a durable single server isn't ready after its start.
var errStarting = errors.New("server is starting: reading locks from the data directory")

// maxStartWait limits how long HTTP connections wait for a single server to start. After that, they get the reason.
const maxStartWait = 2 * time.Second

// startingListener leaves connections in the kernel's queue while a single server starts. Otherwise a script that
// waits for the port to open would get status 503, although there is no other node to try.
type startingListener struct {
	net.Listener
	await func() // blocks only at the first call
}

// Accept returns the next connection once the start has ended.
func (l startingListener) Accept() (net.Conn, error) {
	l.await()
	return l.Listener.Accept()
}

// awaitStart returns when a single server serves, is out of service for another reason, or has used up maxStartWait.
func (n *Node) awaitStart() {
	for end := time.Now().Add(maxStartWait); time.Now().Before(end); time.Sleep(readyPoll) {
		err := n.Ready()
		if !errors.Is(err, errStarting) && !errors.Is(err, errNotListening) {
			return
		}
	}
}

// warnings drops messages below the level warning, unless the log level is debug. Messages
// about elections and members would confuse the operator of a single server.
type warnings struct{ slog.Handler }

// Enabled reports whether a level is logged.
func (w warnings) Enabled(ctx context.Context, level slog.Level) bool {
	return w.Handler.Enabled(ctx, level) && (level >= slog.LevelWarn || w.Handler.Enabled(ctx, slog.LevelDebug))
}

// WithAttrs returns a handler with more attributes.
func (w warnings) WithAttrs(attrs []slog.Attr) slog.Handler {
	return warnings{w.Handler.WithAttrs(attrs)}
}

// WithGroup returns a handler with a group.
func (w warnings) WithGroup(name string) slog.Handler { return warnings{w.Handler.WithGroup(name)} }
