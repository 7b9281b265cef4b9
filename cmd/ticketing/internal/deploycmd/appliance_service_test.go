package deploycmd

import (
	"context"
	"errors"
	"io"
	"log"
	"net"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/admincli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/adminclient"
)

// A starting server has its port with TLS before it has its local socket.
func TestTheScreenSaysThatTheServerIsStarting(t *testing.T) {
	console := httptest.NewUnstartedServer(nil)
	console.Config.ErrorLog = log.New(io.Discard, "", 0)
	console.StartTLS()
	defer console.Close()
	address := console.Listener.Addr().String()
	dial := func(ctx context.Context) (net.Conn, error) { return new(net.Dialer).DialContext(ctx, "tcp", address) }
	r := new(admincli.Remote)
	r.Servers = []adminclient.Endpoint{adminclient.NewEndpoint("the server", "http://"+address, dial)}

	_, err := admincli.Overview(t.Context(), r)
	if got := screenProblem(err); !strings.HasPrefix(got, "the server is starting") {
		t.Errorf("got %q", got)
	}
	console.Close()
	_, err = admincli.Overview(t.Context(), r)
	if got := screenProblem(err); !strings.HasPrefix(got, "the server is not running yet") {
		t.Errorf("before the port is open: got %q", got)
	}
	if got := screenProblem(errors.New("disk failed")); got != "disk failed" {
		t.Errorf("another error: got %q", got)
	}
}
