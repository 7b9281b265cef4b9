package rawsocket

import (
	"io"
	"net"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// startPoller returns a Poller that is closed at the end of the test.
func startPoller(t *testing.T) *Poller {
	t.Helper()
	p, err := NewPoller()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.Close)
	return p
}

// pollOnce polls in the calling goroutine, without waiting.
func pollOnce(p *Poller) { p.Poll() }

// keepTakenOver is like TakeOver without its time limit. So events wait for pollOnce, however slow the machine is.
func keepTakenOver(p *Poller) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.timer.Stop()
	p.timer = time.AfterFunc(time.Hour, p.resume)
	p.takenOver = true
	p.epoll.setGate(false)
}

// adopt returns both ends of a TCP connection. The poller has the first.
func adopt(t *testing.T, p *Poller) (*Polled, *net.TCPConn) {
	t.Helper()
	_, near, far := connect(t)
	return adoptEnd(t, p, near, far), far
}

// adoptEnd passes near to the poller, and limits the waits of far.
func adoptEnd(t *testing.T, p *Poller, near, far *net.TCPConn) *Polled {
	t.Helper()
	far.SetDeadline(time.Now().Add(testenv.Patience))
	s, err := p.adopt(near)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	return s
}

// awaitParked waits until the reader waits for input.
func awaitParked(t *testing.T, s *Polled) {
	t.Helper()
	testenv.Await(t, "the reader waits for input", func() bool {
		s.mu.Lock()
		defer s.mu.Unlock()
		return s.parked
	})
}

// receive returns the next value of a channel.
func receive[T any](t *testing.T, what string, c <-chan T) (v T) {
	t.Helper()
	select {
	case v = <-c:
	case <-time.After(testenv.Patience):
		t.Fatalf("waited in vain: %s", what)
	}
	return v
}

// input is what a reader has read before its first error.
type input struct {
	data string
	err  error
}

// startReadAll starts a reader that reads until an error.
func startReadAll(s *Polled) <-chan input {
	done := make(chan input, 1)
	s.Start(func() {
		var all []byte
		for buf := make([]byte, 1024); ; {
			n, err := s.ReadInPoller(buf)
			all = append(all, buf[:n]...)
			if err != nil {
				done <- input{string(all), err}
				return
			}
		}
	})
	return done
}

// startEcho starts a reader that sends its input back. It detaches only if it has to wait for the peer.
func startEcho(s *Polled) {
	s.Start(func() {
		for buf := make([]byte, 512); ; {
			n, err := s.ReadInPoller(buf)
			if err != nil {
				s.CloseWrite()
				return
			}
			if sent, _ := s.TryWrite(buf[:n]); sent < n {
				s.Detach()
				s.Write(buf[sent:n])
			}
		}
	})
}

func send(t *testing.T, far net.Conn, data string) {
	t.Helper()
	if _, err := io.WriteString(far, data); err != nil {
		t.Fatal(err)
	}
}

func expect(t *testing.T, far net.Conn, want string) {
	t.Helper()
	got := make([]byte, len(want))
	if n, err := io.ReadFull(far, got); err != nil || string(got) != want {
		t.Fatalf("got %q, %v, want %q", got[:n], err, want)
	}
}

// expectServed checks that the poller serves a new connection.
func expectServed(t *testing.T, p *Poller) {
	t.Helper()
	s, far := adopt(t, p)
	startEcho(s)
	send(t, far, "ping")
	expect(t, far, "ping")
}
