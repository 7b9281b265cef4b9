package main

import (
	"bufio"
	"fmt"
	"net"
	"testing"
)

// fakeServer answers each handshake with the ready frame that leader returns.
func fakeServer(t *testing.T, leader func() string) (addr string) {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			fmt.Fprint(conn, "SHA-256 abcdefgh\n")
			bufio.NewReader(conn).ReadString('\n')
			fmt.Fprint(conn, leader())
		}
	}()
	return listener.Addr().String()
}

func TestClientFindsTheLeader(t *testing.T) {
	var leader string
	leader = fakeServer(t, func() string { return "L" + leader + "\n" })
	follower := fakeServer(t, func() string { return "L" + leader + "\n" })
	single := fakeServer(t, func() string { return "\n" })
	down, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	down.Close()

	for name, test := range map[string]struct {
		addrs []string
		want  string
	}{
		"leader first":       {[]string{leader, follower}, leader},
		"only a follower":    {[]string{follower}, leader},
		"first node is down": {[]string{down.Addr().String(), follower}, leader},
		"single server":      {[]string{single}, single},
	} {
		found, err := findLeader(t.Context(), test.addrs)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		found.conn.Close()
		if found.addr != test.want {
			t.Errorf("%s: got %s, want %s", name, found.addr, test.want)
		}
	}
}
