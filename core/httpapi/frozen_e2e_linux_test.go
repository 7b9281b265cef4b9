//go:build e2e

package httpapi

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

var answeredAcquires = regexp.MustCompile(`(?m)^ticketing_http_requests_total\{.*operation="acquire".*\} (\d+)$`)

// The requests stay in the sockets of a frozen node. Their callers may have done their work through another node meanwhile.
func TestThawedFollowerDropsTheAcquiresOfCallersThatHaveLeft(t *testing.T) {
	t.Parallel()
	const callers = 200 // package http notices most of them in time
	c := testcluster.Start(t, testcluster.Options{})
	leader, follower := c.Leader(), c.Follower()
	p := &proxied{Cluster: c, t: t, url: leader.URL, web: &http.Client{}}

	follower.Freeze()
	for i := range callers {
		body := fmt.Sprintf(`{"key": "k%d", "claim": %q, "lease": "250s"}`, i, randomClaim())
		sendAndLeave(t, follower.HTTP, c.Token(), body)
	}
	time.Sleep(2 * abandonedAfter)
	follower.Thaw()

	testenv.Await(t, "the follower's answers", func() bool {
		total := 0
		for _, match := range answeredAcquires.FindAllStringSubmatch(p.metrics(follower), -1) {
			n, _ := strconv.Atoi(match[1])
			total += n
		}
		return total == callers
	})
	var blocked []string
	for i := range callers {
		if a := p.ask("acquire", `{"key": "k%d", "claim": %q}`, i, randomClaim()); a.Status != http.StatusOK {
			blocked = append(blocked, fmt.Sprintf("k%d (%s)", i, a.Code))
		}
	}
	if blocked != nil {
		t.Errorf("%d of %d keys are not free: %s", len(blocked), callers, strings.Join(blocked, ", "))
	}
}

func sendAndLeave(t *testing.T, addr, token, body string) {
	conn, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	const head = "POST /v1/acquire HTTP/1.1\r\nHost: locks\r\nAuthorization: Bearer %s\r\n" +
		"Content-Type: application/json\r\nContent-Length: %d\r\n\r\n"
	if _, err := io.WriteString(conn, fmt.Sprintf(head, token, len(body))+body); err != nil {
		t.Fatal(err)
	}
}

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
	c := newConn(accepted)

	caller.Write([]byte("a request"))
	time.Sleep(abandonedAfter + abandonedAfter/2)
	if c.isAbandoned(false) || c.isAbandoned(true) {
		t.Fatal("an open connection counts as abandoned")
	}

	sent := time.Now()
	caller.Write([]byte("a request of netcat"))
	caller.(*net.TCPConn).CloseWrite()
	// The pauses of testenv.Await would hide a verdict that comes too early.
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
