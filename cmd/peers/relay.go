package main

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"sync"
	"time"
)

const (
	// hiddenHost is where a server listens while a relay has its usual address. clusters.sh has it too.
	hiddenHost = "127.0.0.2"
	// maxChunks limits what is under way in one direction of a connection, and chunkBytes the size of each chunk.
	maxChunks, chunkBytes = 1024, 32 << 10
)

// relayCommand forwards each address to the same port of hiddenHost, and adds a round-trip time. It returns only with an
// error, and its goroutines end with the process.
func relayCommand(roundTrip string, addrs []string) error {
	delay, err := time.ParseDuration(roundTrip)
	if err != nil {
		return err
	}
	failures := make(chan error, len(addrs))
	for _, addr := range addrs {
		go func() { failures <- relay(addr, delay) }()
	}
	return <-failures
}

func relay(addr string, roundTrip time.Duration) error {
	listener, err := net.Listen("tcp", addr)
	if err != nil {
		return err
	}
	defer listener.Close()
	target := fmt.Sprint(hiddenHost, ":", listener.Addr().(*net.TCPAddr).Port)
	dialServer := func() (net.Conn, error) { return net.DialTimeout("tcp", target, timeout) }
	for {
		client, err := listener.Accept()
		if err != nil {
			return err
		}
		go forward(client, dialServer, roundTrip)
	}
}

// forward joins a client to its server until either closes the connection.
func forward(client net.Conn, dialServer func() (net.Conn, error), roundTrip time.Duration) {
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

// copyLate delivers each chunk a fixed time after its arrival, so the delays of several chunks overlap. Then it closes to.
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
