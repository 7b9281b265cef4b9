package distant

import (
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"
)

func TestRelayCostsOneRoundTripToConnectAndOneForPipelinedRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		client, near := net.Pipe()
		defer client.Close()
		far, server := net.Pipe()
		go io.Copy(server, server)
		go Forward(near, func() (net.Conn, error) { return far, nil }, time.Second)

		began := time.Now()
		io.WriteString(client, "a")
		io.WriteString(client, "b")
		echo, err := io.ReadAll(io.LimitReader(client, 2))
		if string(echo) != "ab" || time.Since(began) != 2*time.Second {
			t.Errorf("got %q, %v after %v, want ab after two round trips", echo, err, time.Since(began))
		}
	})
}
