package control

import (
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/internal/base/safedecode/safedecodetest"
)

func TestNestedStatusIsRefused(t *testing.T) {
	for _, c := range safedecodetest.JSON(maxResponse) {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, c.Text) }))
		client := NewClient(func(ctx context.Context, _, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "tcp", server.Listener.Addr().String())
		})
		safedecodetest.Refused(t, c, 4<<20, func([]byte) error {
			_, err := client.Status(t.Context(), replica.Member{ID: "b", Raft: "b:1"})
			return err
		})
		client.Close()
		server.Close()
	}
}
