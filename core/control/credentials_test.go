package control

import (
	"context"
	"log/slog"
	"net"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/core/replica"
)

func TestCredentialsThatAreUnknownOrRefused(t *testing.T) {
	ask := func(s *Server) (got string, err error) {
		server := httptest.NewServer(s.mux)
		defer server.Close()
		client := NewClient(func(ctx context.Context, _, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "tcp", server.Listener.Addr().String())
		})
		defer client.Close()
		err = client.Credentials(t.Context(), replica.Member{ID: "b", Raft: "b:1"}, nil, &got)
		return got, err
	}

	s := NewServer(nil, slog.New(slog.DiscardHandler))
	if got, err := ask(s); got != "" || err != nil {
		t.Errorf("from a server without that route: got %q, %v", got, err)
	}
	s.HandleCredentials(func(net.Conn, url.Values) any { return nil })
	if got, err := ask(s); got != "" || err == nil || !strings.Contains(err.Error(), "403") {
		t.Errorf("after a refusal: got %q, %v", got, err)
	}
}
