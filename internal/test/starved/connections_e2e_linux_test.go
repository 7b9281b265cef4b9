//go:build e2e

package starved

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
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
)

// BenchmarkConnections times a crowd of new TLS connections to a server without a CPU limit, beside the last release.
func BenchmarkConnections(b *testing.B) {
	start := func(commit string) *testcluster.Node {
		o := testcluster.Options{TLS: true, Single: true, Prebuilt: serverOf(b, commit)}
		o.Flags = []string{"--max-connections=8192"}
		return testcluster.Start(b, o).Nodes[0]
	}
	before, today := start(released.Latest), start("")
	ports := []struct{ name, before, today, request string }{
		{"lock port", before.Addr, today.Addr, ""},
		{"HTTP API", before.HTTP, today.HTTP, "GET /v1/ready HTTP/1.1\r\nHost: localhost\r\n\r\n"},
	}
	for _, port := range ports {
		var ratios []float64
		for range connectionRounds {
			tookBefore := connectAll(b, port.before, port.request)
			tookToday := connectAll(b, port.today, port.request)
			ratios = append(ratios, tookToday.Seconds()/tookBefore.Seconds())
		}
		slices.Sort(ratios)
		fmt.Printf("%s: today's server needs %.2f (%.2f to %.2f) times as long\n",
			port.name, ratios[len(ratios)/2], ratios[0], ratios[len(ratios)-1])
	}
}

// connectAll returns the time until the server has sent a first byte on each new connection.
func connectAll(b *testing.B, addr, request string) time.Duration {
	// Without verification, the clients leave more of the machine to the server.
	dialer := tls.Dialer{NetDialer: &net.Dialer{Timeout: testenv.Patience}, Config: &tls.Config{InsecureSkipVerify: true}}
	conns, errs := make([]net.Conn, newConnections), make([]error, newConnections)
	var clients sync.WaitGroup
	began := time.Now()
	for i := range newConnections {
		clients.Go(func() {
			conns[i], errs[i] = dialer.Dial("tcp", addr)
			if errs[i] != nil {
				return
			}
			conns[i].SetDeadline(time.Now().Add(testenv.Patience))
			io.WriteString(conns[i], request)
			_, errs[i] = conns[i].Read(make([]byte, 1))
		})
	}
	clients.Wait()
	took := time.Since(began)
	check(b, errors.Join(errs...))
	for _, conn := range conns {
		conn.Close()
	}
	time.Sleep(took / 2) // the server notices the ends
	return took
}
