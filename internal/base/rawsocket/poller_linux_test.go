package rawsocket

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

const maxTakeOver = 2 * time.Millisecond

func TestReaderBlocksWithoutHoldingUpOthers(t *testing.T) {
	for name, read := range map[string]func(s *Polled){
		"after Read":   func(s *Polled) { s.Read(make([]byte, 8)) },
		"after Detach": func(s *Polled) { s.ReadInPoller(make([]byte, 8)); s.Detach() },
	} {
		t.Run(name, func(t *testing.T) {
			p := startPoller(t)
			s, far := adopt(t, p)
			blocks := make(chan struct{})
			s.Start(func() {
				read(s)
				close(blocks)
				<-t.Context().Done()
			})
			awaitParked(t, s)
			send(t, far, "x")
			receive(t, "the read ends", blocks)
			expectServed(t, p)
		})
	}
}

// Poll runs a reader for one read. If the socket has more input, the reader continues in another goroutine.
func TestFloodDoesNotKeepThePollingGoroutine(t *testing.T) {
	const reads = 100
	p := startPoller(t)
	keepTakenOver(p)
	s, far := adopt(t, p)
	inPoller := make(chan bool, reads)
	s.Start(func() {
		for range reads {
			s.ReadInPoller(make([]byte, 1))
			inPoller <- s.InPoller()
		}
	})
	awaitParked(t, s)
	send(t, far, strings.Repeat("x", reads))
	awaitKernel(t, s, unix.POLLIN)
	pollOnce(p)
	for i := range reads {
		if got := receive(t, "a read ends", inPoller); got != (i == 0) {
			t.Fatalf("read %d: InPoller is %v", i, got)
		}
	}
}

func TestInputIsServedAfterATakeOverWithoutHandBack(t *testing.T) {
	p := startPoller(t)
	s, far := adopt(t, p)
	startEcho(s)
	for range 20 {
		p.TakeOver(maxTakeOver)
		send(t, far, "during")
		expect(t, far, "during")
		send(t, far, "after")
		expect(t, far, "after")
	}
}

// There are more sockets with input than one poll serves.
func TestHandBackServesAllInputThatHasArrived(t *testing.T) {
	p := startPoller(t)
	keepTakenOver(p)
	var peers []net.Conn
	for range 2*maxEvents + 1 {
		s, far := adopt(t, p)
		startEcho(s)
		send(t, far, "x")
		peers = append(peers, far)
	}
	p.HandBack()
	for _, far := range peers {
		expect(t, far, "x")
	}
}

// Each peer waits for its echo before it sends more. So a lost event stops it for good.
func TestNoInputIsLostWhileThePollingMoves(t *testing.T) {
	const sockets, rounds, movers = 8, 300, 2
	p := startPoller(t)
	var peers, moving sync.WaitGroup
	stop := make(chan struct{})
	var polled []*Polled
	for i := range sockets {
		s, far := adopt(t, p)
		polled = append(polled, s)
		startEcho(s)
		peers.Go(func() {
			source := rand.NewChaCha8([32]byte{byte(i)})
			random := rand.New(source)
			for round := range rounds {
				want := make([]byte, 1+random.IntN(1<<random.IntN(12)))
				source.Read(want)
				cut := random.IntN(len(want))
				far.Write(want[:cut])
				far.Write(want[cut:])
				if round == rounds-1 {
					far.CloseWrite()
				}
				got := make([]byte, len(want))
				if n, err := io.ReadFull(far, got); err != nil || !bytes.Equal(got, want) {
					t.Errorf("socket %d, round %d: got %d bytes, %v; want the %d that were sent", i, round, n, err, len(want))
					return
				}
			}
			if n, err := far.Read(make([]byte, 1)); err != io.EOF {
				t.Errorf("socket %d: got %d bytes, %v, want EOF", i, n, err)
			}
		})
	}
	// The movers stop early, so that their polls can't make up for an event that the background has lost.
	for i := range movers {
		moving.Go(func() {
			random := rand.New(rand.NewPCG(1, uint64(i)))
			for range 2000 {
				switch random.IntN(8) {
				case 0, 1:
					p.TakeOver(maxTakeOver)
				case 2, 3:
					pollOnce(p)
				case 4:
					p.HandBack()
				case 5: // wakes the reader without input
					s := polled[random.IntN(sockets)]
					s.mu.Lock()
					s.interrupt()
					s.mu.Unlock()
				case 6:
					runtime.Gosched()
				case 7:
					select {
					case <-time.After(time.Duration(random.Int64N(int64(maxTakeOver / 4)))):
					case <-stop:
						return
					}
				}
			}
		})
	}
	peers.Wait()
	close(stop)
	moving.Wait()
}

// Events that were collected for a socket may arrive after its close, when another socket has its descriptor.
func TestSocketsCloseWhileInputArrives(t *testing.T) {
	p := startPoller(t)
	for range 100 {
		s, far := adopt(t, p)
		done := startReadAll(s)
		var others sync.WaitGroup
		others.Go(func() { io.WriteString(far, "x") })
		others.Go(func() { pollOnce(p) })
		s.Close()
		checkFailure(t, "read", receive(t, "the read ends", done).err, net.ErrClosed)
		others.Wait()
		far.Close()
	}
	expectServed(t, p)
}

func TestRejectedConnectionStaysUsable(t *testing.T) {
	p := startPoller(t)
	pipe, _ := net.Pipe()
	defer pipe.Close()
	if _, err := p.adopt(pipe); !errors.Is(err, errors.ErrUnsupported) {
		t.Errorf("pipe: got %v, want %v", err, errors.ErrUnsupported)
	}
	p.Close()
	_, near, far := connect(t)
	if _, err := p.adopt(near); !errors.Is(err, net.ErrClosed) {
		t.Errorf("closed poller: got %v, want %v", err, net.ErrClosed)
	}
	send(t, far, "x")
	expect(t, near, "x")
}

func never() bool { return false }

func TestWaitReadsTheInputThatEndsIt(t *testing.T) {
	p := startPoller(t)
	keepTakenOver(p)
	s, far := adopt(t, p)
	inPoller := make(chan bool, 1)
	s.Start(func() {
		s.ReadInPoller(make([]byte, 8))
		inPoller <- s.InPoller()
	})
	awaitParked(t, s)
	for p.Wait(time.Microsecond, never) { // a new socket is writable
	}
	send(t, far, "x")
	for len(inPoller) == 0 {
		if !p.Wait(testenv.Patience, never) {
			t.Fatal("the input didn't end the wait")
		}
	}
	if !<-inPoller {
		t.Error("another goroutine has read the input")
	}
}

func TestWaitMissesNoWork(t *testing.T) {
	p := startPoller(t)
	for range 1000 {
		var isDue atomic.Bool
		go func() {
			isDue.Store(true)
			p.Wake()
		}()
		for done := false; !done; done = isDue.Load() {
			if !p.Wait(testenv.Patience, isDue.Load) {
				t.Fatal("Wake didn't end the wait")
			}
		}
	}
	testenv.Await(t, "a wait that runs out", func() bool { return !p.Wait(time.Millisecond, never) })
}

func TestSocketOutlivesItsPoller(t *testing.T) {
	p := startPoller(t)
	s, far := adopt(t, p)
	done := startReadAll(s)
	awaitParked(t, s)
	p.TakeOver(maxTakeOver)
	p.Close()
	p.TakeOver(maxTakeOver)
	pollOnce(p)
	if p.Wait(time.Hour, never) {
		t.Error("a closed poller has news")
	}
	p.HandBack()
	send(t, s, "x")
	expect(t, far, "x")
	s.Close()
	checkFailure(t, "read", receive(t, "the read ends", done).err, net.ErrClosed)
}

func TestNoDescriptorIsLeaked(t *testing.T) {
	count := func() int {
		open, err := os.ReadDir("/proc/self/fd")
		if err != nil {
			t.Fatal(err)
		}
		return len(open)
	}
	use := func(t *testing.T) {
		p := startPoller(t)
		for range 10 {
			expectServed(t, p)
		}
	}
	t.Run("first", use) // Go opens descriptors of its own
	before := count()
	t.Run("second", use)
	testenv.Await(t, "all descriptors are closed", func() bool { return count() <= before })
}
