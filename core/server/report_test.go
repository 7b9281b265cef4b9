package server

import (
	"errors"
	"io"
	"log/slog"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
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
		"invalid token":            {Connection{}, ClosedAuth, nil, true},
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

func TestHTTPClientsLeaveTheLockPortsCountersAndListAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log syncBuffer
		w := newTestServer(t, Config{Logger: debugLog(&log)})
		w.connect().end.Close()
		synctest.Wait()
		for range 2 * maxEnded {
			w.server.Report(ClosedConnection{Connection: Connection{HTTP: true}, Reason: ClosedLimit})
			w.server.Report(ClosedConnection{Connection: Connection{HTTP: true, Name: "outdated"}, Reason: ClosedAuth})
		}
		w.observer.expectClosed(t, map[CloseReason]int{ClosedByClient: 1})

		listed := map[CloseReason]int{}
		for _, c := range w.server.ClosedConnections() {
			listed[c.Reason]++
		}
		if listed[ClosedByClient] != 1 || listed[ClosedLimit] != maxEnded || listed[ClosedAuth] != 0 {
			t.Errorf("got the closed connections %v", listed)
		}
		if !strings.Contains(log.String(), "reason=auth_failed client=outdated port=http") {
			t.Error("the invalid client token wasn't logged")
		}
	})
}
