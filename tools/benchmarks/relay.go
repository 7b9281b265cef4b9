package main

import (
	"fmt"
	"net"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/distant"
)

// hiddenHost is where a server listens while a relay has its usual address. clusters.sh has it too.
const hiddenHost = "127.0.0.2"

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
		go distant.Forward(client, dialServer, roundTrip)
	}
}
