package httpapi

import (
	"net"
	"testing"
	"time"
)

func TestOnlyARequestThatHasLainInAClosedSocketIsAbandoned(t *testing.T) {
	t.Parallel()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	caller, err := net.Dial("tcp", ln.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer caller.Close()
	accepted, err := ln.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer accepted.Close()
	c := &conn{Conn: accepted}

	caller.Write([]byte("a request"))
	time.Sleep(abandonedAfter + abandonedAfter/2)
	if c.isAbandoned(false) || c.isAbandoned(true) {
		t.Fatal("an open connection counts as abandoned")
	}

	sent := time.Now()
	caller.Write([]byte("a request of netcat"))
	caller.(*net.TCPConn).CloseWrite()
	for !c.isAbandoned(false) {
		if time.Since(sent) > time.Minute {
			t.Fatal("the close behind unread data was not noticed")
		}
		time.Sleep(time.Millisecond)
	}
	const clockTick = 10 * time.Millisecond // of the kernel
	if took := time.Since(sent); took < abandonedAfter-2*clockTick {
		t.Errorf("the request counts as abandoned after %v", took)
	}
}
