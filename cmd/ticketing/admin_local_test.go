package main

import (
	"bytes"
	"context"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
)

func TestCommandNamesAnotherUsersServer(t *testing.T) {
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, "{}") }))
	defer s.Close()
	for other, want := range map[string]string{"": "", "the server of user bob at /x": "using the server of user bob at /x\n"} {
		p := clitest.NewProgram()
		p.FindLocal = func(ctx context.Context, _ string) (net.Conn, string, error) {
			c, err := new(net.Dialer).DialContext(ctx, "tcp", s.Listener.Addr().String())
			if err != nil {
				panic(err) // the command must not go on to the default port
			}
			return c, other, nil
		}
		code := clitest.Execute(t.Context(), p, allCommands, "status", "--alive", "--json")
		stdout, stderr := p.Stdout.(*bytes.Buffer).String(), p.Stderr.(*bytes.Buffer).String()
		if code != 0 || stderr != want || !strings.HasPrefix(stdout, "{") {
			t.Errorf("other %q: got exit code %d, output %q and errors %q", other, code, stdout, stderr)
		}
	}
}

// A server that answers with an untrusted certificate is running, so the advice must not say otherwise.
func TestTLSFailureIsNotCalledUnreachable(t *testing.T) {
	s := httptest.NewUnstartedServer(http.NotFoundHandler())
	s.Config.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)
	s.StartTLS()
	defer s.Close()
	addr := s.Listener.Addr().String()
	for _, args := range [][]string{{"status", "--admin", s.URL}, {"acquire", "key", "--lease=30s", "--tls", "--addr", addr}} {
		got := clitest.Run(t, nil, args...).String()
		wrongAdvice := strings.Contains(got, "No server is reachable") || strings.Contains(got, "is running")
		if wrongAdvice || !strings.Contains(got, "the TLS handshake failed") {
			t.Errorf("%s: %s", args, got)
		}
	}
}
