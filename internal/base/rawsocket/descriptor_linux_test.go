package rawsocket

import (
	"testing"

	"golang.org/x/sys/unix"

	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// idlePoller returns a Poller without a goroutine or a timer, so that only the test locks it and collects its events.
func idlePoller(t *testing.T) *Poller {
	e, err := newEpoll()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(e.close)
	return &Poller{epoll: e, sockets: map[int32]*Polled{}}
}

// A new connection can get the number of a closed descriptor at once. The poller would then forget that connection.
func TestDescriptorStaysOpenWhileThePollerKnowsIt(t *testing.T) {
	p := idlePoller(t)
	s, _ := adopt(t, p)

	p.mu.RLock()
	defer p.mu.RUnlock()
	go s.Close()
	testenv.Await(t, "Close waits for the poller", func() bool {
		isFree := p.mu.TryRLock()
		if isFree {
			p.mu.RUnlock()
		}
		return !isFree
	})
	if _, err := unix.Getsockname(int(s.fd)); err != nil {
		t.Errorf("the poller still has the descriptor, but it is closed: %v", err)
	}
}

// A child process has a copy of each descriptor while it is being started. So the kernel doesn't end the watch by itself.
func TestClosedSocketCausesNoEventThroughACopy(t *testing.T) {
	p := idlePoller(t)
	s, _ := adopt(t, p)
	inChild, err := unix.Dup(int(s.fd))
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Close(inChild)

	s.Close()
	if events := p.epoll.collect(make([]event, 1)); events > 0 || len(p.sockets) > 0 {
		t.Errorf("got %d events and %d sockets, want none", events, len(p.sockets))
	}
}
