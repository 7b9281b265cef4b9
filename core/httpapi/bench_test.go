package httpapi

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"net"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/core/local"
	"github.com/ticketing-io/ticketing/core/service"
)

// benchmark runs at a leader and at a follower, without replication and without a network. Its client allocates almost nothing.
func benchmark(b *testing.B, run func(*testing.B, *rawClient)) {
	for name, id := range map[string]string{"leader": "a", "follower": "b"} {
		b.Run(name, func(b *testing.B) {
			w := &world{nodes: map[string]*testNode{}}
			w.service = service.New(local.New(1), service.Config{Limits: service.DefaultLimits(), Durable: true})
			defer w.service.Close()
			w.setLeader("a")
			for _, id := range []string{"a", "b"} {
				n := &testNode{world: w, id: id, port: newPipes(), link: newPipes()}
				n.api = New(Config{Service: w.service, Node: n, Cluster: n, MaxConnections: testConnections, Logger: slog.New(slog.DiscardHandler)})
				n.api.Serve(n.port, func(err error) { b.Error(err) })
				n.api.ServeNodes(n.link)
				w.nodes[id] = n
				defer n.api.Shutdown(context.Background())
			}
			conn, _ := w.nodes[id].port.dial(b.Context(), "", "")
			defer conn.Close()
			b.ReportAllocs()
			run(b, &rawClient{conn: conn, in: bufio.NewReader(conn)})
		})
	}
}

// BenchmarkPair measures an acquire and a release.
func BenchmarkPair(b *testing.B) {
	benchmark(b, func(b *testing.B, c *rawClient) {
		for token := 1; b.Loop(); token++ {
			c.post(b, "acquire", `{"key":"k","name":"web-3","claim":"0123456789abcdef%016x","lease":"30s","wait":"10s"}`, token)
			c.post(b, "release", `{"key":"k","name":"web-3","token":"%d"}`, token)
		}
	})
}

// BenchmarkFailedTry measures an acquire that finds its key held, and doesn't wait.
func BenchmarkFailedTry(b *testing.B) {
	benchmark(b, func(b *testing.B, c *rawClient) {
		c.post(b, "acquire", `{"key":"k","name":"web-1 billing[77]","lease":"%ds"}`, 250)
		for i := 1; b.Loop(); i++ {
			c.expect(b, "409 Conflict", "acquire", `{"key":"k","name":"web-3","claim":"0123456789abcdef%016x"}`, i)
		}
	})
}

// BenchmarkRenew measures a single renewal, and a full batch.
func BenchmarkRenew(b *testing.B) {
	const entry = `{"key":"k","token":"%[1]d","lease":"250s","source":"orders.py:42"}`
	for name, body := range map[string]string{
		"single": `{"key":"k","token":"%d","lease":"250s"}`,
		"batch":  copiesOf(entry, maxBatchEntries),
	} {
		b.Run(name, func(b *testing.B) {
			benchmark(b, func(b *testing.B, c *rawClient) {
				c.post(b, "acquire", `{"key":"k","lease":"%ds"}`, 250)
				for b.Loop() {
					c.post(b, "renew", body, 1)
				}
			})
		})
	}
}

// BenchmarkBatchPair measures a batch of ten acquires, and one of their releases.
func BenchmarkBatchPair(b *testing.B) {
	const keys = 10
	benchmark(b, func(b *testing.B, c *rawClient) {
		acquires := strings.ReplaceAll(orderedBatchOf(freeKeys("k", keys)...), claimText(1), "0123456789abcdef%016[1]x")
		releases := make([]string, keys)
		for token := 1; b.Loop(); token += keys {
			c.post(b, "acquire", acquires, token)
			for i := range releases {
				releases[i] = fmt.Sprintf(`{"key":"k%d","token":"%d"}`, i, token+i)
			}
			c.post(b, "release", withField(`"name":"web-%d"`, batchOf(releases...)), 3)
		}
	})
}

type rawClient struct {
	conn          net.Conn
	in            *bufio.Reader
	body, request []byte
}

func (c *rawClient) post(b *testing.B, operation, format string, token int) {
	c.expect(b, "200 OK", operation, format, token)
}

func (c *rawClient) expect(b *testing.B, status, operation, format string, token int) {
	const head = "POST /v1/%s HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n"
	c.body = fmt.Appendf(c.body[:0], format, token)
	c.request = append(fmt.Appendf(c.request[:0], head, operation, len(c.body)), c.body...)
	c.conn.Write(c.request)
	answer, err := c.in.ReadSlice('}')
	if err != nil || !bytes.Contains(answer, []byte(status)) {
		b.Fatalf("got %s, %v", answer, err)
	}
	for _, err = c.in.ReadSlice('\n'); err == bufio.ErrBufferFull; { // the rest of the body
		_, err = c.in.ReadSlice('\n')
	}
}
