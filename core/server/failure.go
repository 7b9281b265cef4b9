package server

import (
	"context"
	"log/slog"
	"time"
)

// failure is the log message for a failed handshake or a rejected connection.
type failure struct {
	level slog.Level
	text  string // different for each reason, because repeated messages are suppressed
}

// failures has the messages by reason. Level warn means that an operator should act: fix a
// token, a certificate or a limit.
var failures = map[CloseReason]failure{
	ClosedAuth:             {slog.LevelWarn, "client rejected: invalid client token"},
	ClosedTLS:              {slog.LevelWarn, "client TLS handshake failed"},
	ClosedLimit:            {slog.LevelWarn, "connection rejected: connection limit reached"},
	ClosedDisplaced:        {slog.LevelWarn, "client handshake aborted: too many pending handshakes"},
	ClosedHandshakeTimeout: {slog.LevelInfo, "client handshake timed out"},
	ClosedHandshake:        {slog.LevelInfo, "client handshake failed"},
}

// report logs the end of a connection and notifies the observer.
func (s *Server) report(c *conn, reason CloseReason) {
	lasted := time.Since(c.opened)
	s.observer.ConnectionClosed(reason, lasted)
	if f, ok := failures[reason]; ok {
		s.logFailure(c, f, reason)
	}
	s.log.Debug("connection closed", "remote", c.socket.RemoteAddr(), "client", c.firstToken.name, "reason", string(reason), "duration", lasted)
}

// logFailure logs why a client could not connect. Clients that disconnect without sending
// anything are logged at level debug, because they are usually port scans and health
// checks.
func (s *Server) logFailure(c *conn, f failure, reason CloseReason) {
	level := f.level
	if c.handshakeErr != nil && c.traffic.received.Load() == 0 {
		level = slog.LevelDebug
	}
	attrs := []slog.Attr{slog.Any("remote", c.socket.RemoteAddr()), slog.String("reason", string(reason))}
	if c.handshakeErr != nil {
		attrs = append(attrs, slog.Any("error", c.handshakeErr))
	}
	if reason == ClosedLimit {
		attrs = append(attrs, slog.Int("limit", s.max))
	}
	s.log.LogAttrs(context.Background(), level, f.text, attrs...)
}
