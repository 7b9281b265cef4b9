package main

import (
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"sync/atomic"
	"testing"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
)

// The port may belong to another server by now, or to a tunnel.
func TestTheSocketOfAKilledServerDoesNotHideItsPort(t *testing.T) {
	var reached atomic.Bool
	s := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { reached.Store(true) }))
	defer s.Close()
	address, _ := url.Parse(s.URL)
	socket, err := access.ListenLocal(t.Context(), address.Port())
	if err != nil {
		t.Fatal(err)
	}
	defer os.Remove(socket.Addr().String())
	socket.(*net.UnixListener).SetUnlinkOnClose(false)
	socket.Close()
	if r := clitest.Run(t, nil, "status", "--admin", s.URL); !reached.Load() {
		t.Errorf("the port got no request: %v", r)
	}
}
