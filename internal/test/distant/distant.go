// Package distant adds a network delay to connections on one machine, for tests and benchmarks.
package distant

import (
	"bytes"
	"io"
	"net"
	"sync"
	"time"
)

// maxChunks limits what is under way in one direction of a connection, and chunkBytes the size of each chunk.
const maxChunks, chunkBytes = 1024, 32 << 10

// Forward joins a client to its server, with this round-trip time between them, until
// either closes the connection.
func Forward(client net.Conn, dialServer func() (net.Conn, error), roundTrip time.Duration) {
	defer client.Close()
	<-time.After(roundTrip) // for TCP's handshake, which the kernel has answered at once
	server, err := dialServer()
	if err != nil {
		return
	}
	var directions sync.WaitGroup
	directions.Go(func() { copyLate(server, client, roundTrip/2) })
	directions.Go(func() { copyLate(client, server, roundTrip/2) })
	directions.Wait()
}

// copyLate delivers each chunk a fixed time after its arrival, so the delays of several chunks overlap.
// Then it closes to.
func copyLate(to io.WriteCloser, from io.Reader, delay time.Duration) {
	defer to.Close()
	type chunk struct {
		data []byte
		due  time.Time
	}
	chunks := make(chan chunk, maxChunks)
	go func() {
		defer close(chunks)
		buffer := make([]byte, chunkBytes)
		for {
			n, err := from.Read(buffer)
			if err != nil {
				return
			}
			chunks <- chunk{bytes.Clone(buffer[:n]), time.Now().Add(delay)}
		}
	}()
	for c := range chunks {
		<-time.After(time.Until(c.due))
		_, _ = to.Write(c.data) // the other direction notices a closed connection, and closes from
	}
}
