package server

import (
	"errors"
	"io"
	"log/slog"
	"strings"
	"syscall"
	"testing"
)

func TestFailuresAreListedAndLoggedButHealthChecksAreNot(t *testing.T) {
	web, lockPort := Connection{HTTP: true, TLS: true, Received: 500}, Connection{TLS: true, Received: 500}
	for name, test := range map[string]struct {
		on      Connection
		reason  CloseReason
		err     error
		isShown bool
	}{
		"TCP check":                {Connection{}, ClosedHandshake, io.EOF, false},
		"TCP check of HTTPS":       {Connection{HTTP: true, TLS: true}, ClosedTLS, io.EOF, false},
		"TLS check":                {lockPort, ClosedHandshake, io.EOF, false},
		"TLS check that resets":    {web, ClosedTLS, syscall.ECONNRESET, false},
		"GET /v1/ready":            {web, ClosedByClient, nil, false},
		"invalid token":            {Connection{HTTP: true}, ClosedAuth, nil, true},
		"full server":              {Connection{HTTP: true}, ClosedLimit, nil, true},
		"old CA, with an alert":    {lockPort, ClosedTLS, errors.New("bad certificate"), true},
		"old CA, without an alert": {web, ClosedTLS, io.EOF, true},
	} {
		var log strings.Builder
		s := New(nil, Config{Logger: slog.New(slog.NewTextHandler(&log, nil))})
		s.Report(ClosedConnection{Connection: test.on, Reason: test.reason, Err: test.err})
		isListed, isLogged := len(s.ClosedConnections()) == 1, log.Len() > 0
		if isListed != test.isShown || isLogged != test.isShown {
			t.Errorf("%s: listed %t, logged %t, want %t", name, isListed, isLogged, test.isShown)
		}
	}
}
