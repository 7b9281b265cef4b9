//go:build e2e

package starved

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/released"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

const (
	newConnections   = 1000
	connectionRounds = 15
	ready            = "GET /v1/ready HTTP/1.1\r\nHost: localhost\r\n\r\n"
)

// BenchmarkConnections times a crowd of new TLS connections to a server without a CPU limit, beside the last release.
func BenchmarkConnections(b *testing.B) {
	start := func(commit string) *testcluster.Node {
		o := testcluster.Options{TLS: true, Single: true, Prebuilt: serverOf(b, commit)}
		o.Flags = []string{"--max-connections=8192"}
		return testcluster.Start(b, o).Nodes[0]
	}
	before, today := start(released.Latest), start("")
	hello := recordHello()
	cases := []struct {
		name, before, today string
		client              func(net.Conn) (net.Conn, []byte) // returns where to write what, before it reads a byte
	}{
		{"lock port", before.Addr, today.Addr, func(c net.Conn) (net.Conn, []byte) { return secure(c), nil }},
		{"HTTP API", before.HTTP, today.HTTP, func(c net.Conn) (net.Conn, []byte) { return secure(c), []byte(ready) }},
		// These clients compute nothing, so they leave the cores to the server, like clients on other hosts.
		{"recorded hellos", before.HTTP, today.HTTP, func(c net.Conn) (net.Conn, []byte) { return c, hello }},
	}
	for _, c := range cases {
		var ratios []float64
		for range connectionRounds {
			tookBefore := connectAll(b, c.before, c.client)
			tookToday := connectAll(b, c.today, c.client)
			ratios = append(ratios, tookToday.Seconds()/tookBefore.Seconds())
		}
		slices.Sort(ratios)
		fmt.Printf("%s: today's server needs %.2f (%.2f to %.2f) times as long\n",
			c.name, ratios[len(ratios)/2], ratios[0], ratios[len(ratios)-1])
	}
}

func secure(c net.Conn) *tls.Conn { return tls.Client(c, &tls.Config{InsecureSkipVerify: true}) }

// recordHello returns the first message of a TLS client.
func recordHello() []byte {
	near, far := net.Pipe()
	defer far.Close()
	go secure(near).Handshake()
	hello := make([]byte, 16<<10)
	n, _ := far.Read(hello)
	return hello[:n]
}

// connectAll returns the time until the server has sent a first byte on each new connection.
func connectAll(b *testing.B, addr string, client func(net.Conn) (net.Conn, []byte)) time.Duration {
	conns, errs := make([]net.Conn, newConnections), make([]error, newConnections)
	var clients sync.WaitGroup
	began := time.Now()
	for i := range newConnections {
		clients.Go(func() {
			conns[i], errs[i] = net.DialTimeout("tcp", addr, testenv.Patience)
			if errs[i] != nil {
				return
			}
			conns[i].SetDeadline(time.Now().Add(testenv.Patience))
			stream, request := client(conns[i])
			stream.Write(request) // the read reports a failure
			_, errs[i] = stream.Read(make([]byte, 1))
		})
	}
	clients.Wait()
	took := time.Since(began)
	check(b, errors.Join(errs...))
	for _, conn := range conns {
		conn.Close()
	}
	time.Sleep(took) // the server notices the ends
	return took
}
