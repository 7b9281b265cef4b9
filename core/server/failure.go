package server

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"syscall"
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

// Report lists and logs the end of a connection. The HTTP API calls it too, also for each request with an invalid client token,
// so that the clients of both ports appear in the same places. Observer.ConnectionClosed counts only those of the lock port.
func (s *Server) Report(c ClosedConnection) {
	isCheck := c.isHealthCheck()
	if !isCheck {
		s.listClosed(c)
		s.observer.ClientLeft(c)
	}

	lasted := c.At.Sub(c.Since)
	if !c.HTTP {
		s.observer.ConnectionClosed(c.Reason, lasted)
	}
	if f, ok := failures[c.Reason]; ok {
		if isCheck {
			f.level = slog.LevelDebug
		}
		s.logFailure(&c, f)
	}
	s.log.Debug("connection closed", "remote", c.Address, "client", c.Client, "reason", string(c.Reason), "duration", lasted)
}

// sslHelloCheck is the error of package tls for an SSL 3.0 hello, which only checks such as HAProxy's ssl-hello-chk still send.
const sslHelloCheck = "tls: client offered only unsupported versions: []"

// isHealthCheck reports whether the other side never tried to authenticate, like a load balancer or a port scan.
func (c *ClosedConnection) isHealthCheck() bool {
	wasReset := errors.Is(c.Err, syscall.ECONNRESET) || errors.Is(c.Err, syscall.EPIPE)
	switch {
	case c.Open:
		return false
	case c.Err == nil:
		return c.HTTP && c.Reason != ClosedAuth && c.Reason != ClosedLimit
	case c.Received == 0:
		return true
	case c.Reason == ClosedTLS:
		// HAProxy resets a connection as soon as its own side of TLS is done. Node.js closes it if it distrusts the server.
		return wasReset || c.Err.Error() == sslHelloCheck
	}
	return c.TLS && (wasReset || errors.Is(c.Err, io.EOF))
}

// logFailure logs why a client could not connect.
func (s *Server) logFailure(c *ClosedConnection, f failure) {
	attrs := []slog.Attr{slog.String("remote", c.Address), slog.String("reason", string(c.Reason))}
	if c.Name != "" {
		attrs = append(attrs, slog.String("client", c.Name))
	}
	if c.Err != nil {
		attrs = append(attrs, slog.Any("error", c.Err))
	}
	if c.HTTP {
		attrs = append(attrs, slog.String("port", "http"))
	} else if c.Reason == ClosedLimit {
		attrs = append(attrs, slog.Int("limit", s.max))
	}
	s.log.LogAttrs(context.Background(), f.level, f.text, attrs...)
}
