package adminclient

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

const (
	steps = 5
	part  = 64 << 10
	pause = TransferTimeout / 3
)

// transferWith sends a snapshot to a server that uploads, works and answers slowly. The server stops for good
// when it has taken the given number of steps. transferWith returns the time since the last step.
func transferWith(t *testing.T, stopAfter int) (time.Duration, error) {
	near, far := net.Pipe()
	last := make(chan time.Time, 1)
	go func() {
		req, _ := http.ReadRequest(bufio.NewReader(far))
		if got := req.Header.Get("Prefer"); got != "processing" {
			t.Errorf("Prefer: %q", got)
		}
		for i := range stopAfter {
			time.Sleep(pause)
			switch {
			case i < steps:
				io.CopyN(io.Discard, req.Body, part)
			case i < 2*steps:
				io.WriteString(far, "HTTP/1.1 102 Processing\r\n\r\n")
			case i == 2*steps:
				io.WriteString(far, "HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\n")
			default:
				io.WriteString(far, "x")
			}
		}
		last <- time.Now()
	}()
	c := Client{Servers: []Endpoint{NewEndpoint("n1", "http://n1", func(context.Context) (net.Conn, error) { return near, nil })}}
	err := c.Ask(t.Context(), &Request{Path: "/x", Body: make([]byte, steps*part), Change: true, Transfer: true}, func(r io.Reader) error {
		_, err := io.ReadAll(r)
		return err
	})
	return time.Since(<-last), err
}

func TestASlowTransferSucceeds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		if _, err := transferWith(t, 3*steps+1); err != nil {
			t.Error(err)
		}
	})
}

func TestASilentTransferEndsWithAnUnknownResult(t *testing.T) {
	for _, stopAfter := range []int{steps - 1, 2*steps - 1, 3 * steps} {
		synctest.Test(t, func(t *testing.T) {
			silence, err := transferWith(t, stopAfter)
			failed, ok := errors.AsType[*RequestError](err)
			if !ok || !failed.MayHaveActed || !errors.Is(err, errSilent) || silence != TransferTimeout {
				t.Errorf("after step %d and %s: %v", stopAfter, silence, err)
			}
		})
	}
}

// closedAfterHeader is a connection to a server that stops reading after the first write.
type closedAfterHeader struct {
	net.Conn
	writes int
}

func (c *closedAfterHeader) Write(b []byte) (int, error) {
	c.writes++
	if c.writes > 1 {
		return 0, io.ErrClosedPipe
	}
	return len(b), nil
}

func TestARefusalBeforeTheBodyKeepsItsReason(t *testing.T) {
	const refusal = "HTTP/1.1 503 Service Unavailable\r\nConnection: close\r\n\r\n" + `{"error": {"message": "the disk is full"}}`
	for name, request := range map[string]Request{
		"action":   {Body: []byte("{}"), Change: true},
		"download": {Body: []byte("{}"), Transfer: true},
		"upload":   {Body: make([]byte, part), Kind: "application/octet-stream", Change: true, Transfer: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			near, far := net.Pipe()
			time.AfterFunc(time.Millisecond, func() {
				io.WriteString(far, refusal)
				far.Close()
			})
			dial := func(context.Context) (net.Conn, error) { return &closedAfterHeader{Conn: near}, nil }
			c := Client{Servers: []Endpoint{NewEndpoint("n1", "http://n1", dial)}, Once: true}

			err := c.Ask(t.Context(), &request, nil)
			if err == nil || !strings.Contains(err.Error(), "the disk is full") {
				t.Errorf("%s: got %v", name, err)
			}
		})
	}
}
