package link

import (
	"errors"
	"io"
	"net"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestHandshakeTimesOutAfterFiveSeconds(t *testing.T) {
	t.Parallel()
	good := encode(hello{1, byte(Raft), "n1", "n2"})
	for name, talk := range map[string]func(net.Conn){
		"silence":              func(net.Conn) {},
		"reads only":           func(c net.Conn) { io.Copy(io.Discard, c) },
		"half a hello":         func(c net.Conn) { readHello(c); io.WriteString(c, good[:9]) },
		"a byte a second":      func(c net.Conn) { readHello(c); drip(c, good, time.Second) },
		"does not read answer": func(c net.Conn) { readHello(c); io.WriteString(c, good) },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := newNetwork()
				n2 := n.node(t, "n2")
				n2.Raft()
				c := n.rawConn(t, "n2:1")
				began, done := time.Now(), make(chan struct{})
				go func() {
					defer close(done)
					talk(c)
					io.Copy(io.Discard, neverRead{c})
				}()
				time.Sleep(HandshakeTimeout - time.Millisecond)
				synctest.Wait()
				if got := streamCount(n2); got != 1 {
					t.Errorf("after %v: got %d streams, want 1", time.Since(began), got)
				}
				time.Sleep(2 * time.Millisecond)
				synctest.Wait()
				if got := streamCount(n2); got != 0 {
					t.Errorf("after %v: got %d streams, want 0", time.Since(began), got)
				}
				c.Close()
				<-done
			})
		})
	}
}

// neverRead is a connection that reports EOF without reading, so that the other side's data stays unread.
type neverRead struct{ net.Conn }

func (neverRead) Read([]byte) (int, error) { return 0, io.EOF }

// drip writes one byte of s after each pause.
func drip(w io.Writer, s string, pause time.Duration) {
	for i := range len(s) {
		if _, err := io.WriteString(w, s[i:i+1]); err != nil {
			return
		}
		time.Sleep(pause)
	}
}

// streamCount returns the number of incoming streams, or -1 if the two counts of the link differ.
func streamCount(l *Link) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.incoming != len(l.open) {
		return -1
	}
	return l.incoming
}

func TestInvalidHelloClosesTheStreamAtOnce(t *testing.T) {
	t.Parallel()
	for name, data := range map[string]string{
		"HTTP":              "GET / HTTP/1.1\r\n\r\n",
		"TLS":               "\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03",
		"zeros":             strings.Repeat("\x00", 4096),
		"an oversized name": magic + "\x01\x01\xff\xff" + strings.Repeat("a", 510),
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := newNetwork()
				n2 := n.node(t, "n2")
				n2.Raft()
				c := n.rawConn(t, "n2:1")
				readHello(c)
				began := time.Now()
				wrote, err := io.WriteString(c, data)
				if err == nil || wrote > helloHeader {
					t.Errorf("link read %d bytes, error %v; want at most %d bytes and an error", wrote, err, helloHeader)
				}
				checkClosed(t, c)
				if took := time.Since(began); took != 0 {
					t.Errorf("closed after %v, want at once", took)
				}
			})
		})
	}
}

func TestOldestPendingConnectionIsClosedFirst(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork()
		n1, n2 := n.node(t, "n1"), n.node(t, "n2")
		raft := n2.Raft()
		near := dial(t, n1, Raft, "n2:1", "n2")
		far := accept(t, raft)
		var pending []net.Conn
		for range MaxStreams - 1 {
			pending = append(pending, n.rawConn(t, "n2:1"))
			synctest.Wait()
		}
		dial(t, n1, Raft, "n2:1", "n2")
		accept(t, raft)
		if _, err := readHello(pending[0]); err == nil {
			t.Error("the oldest pending connection is still open")
		}
		if _, err := readHello(pending[1]); err != nil {
			t.Errorf("a newer pending connection was closed: %v", err)
		}
		ping(t, near, far)
		if got := streamCount(n2); got != MaxStreams {
			t.Errorf("got %d streams, want %d", got, MaxStreams)
		}
	})
}

func TestEstablishedStreamsAreNotClosedForNewOnes(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork()
		n1, n2 := n.node(t, "n1"), n.node(t, "n2")
		raft := n2.Raft()
		var near, far []*Conn
		for range MaxStreams {
			near = append(near, dial(t, n1, Raft, "n2:1", "n2"))
			far = append(far, accept(t, raft))
		}
		checkDialFails(t, n1, Raft, "n2:1", "n2", io.EOF)
		for i := range near {
			ping(t, near[i], far[i])
		}
		far[7].Close()
		near[7].Close()
		dial(t, n1, Raft, "n2:1", "n2")
	})
}

func TestAdminStreamsLeaveRoomForRaft(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork()
		n1, n2, operator := n.node(t, "n1"), n.node(t, "n2"), n.node(t, "")
		raft := n2.Raft()
		admin := n2.Admin()
		var first *Conn
		for i := range MaxAdmin {
			dial(t, operator, Admin, "n2:1", "")
			if c := accept(t, admin); i == 0 {
				first = c
			}
		}
		checkDialFails(t, operator, Admin, "n2:1", "", ErrRefused)
		dial(t, n1, Raft, "n2:1", "n2")
		accept(t, raft)
		first.Close()
		dial(t, operator, Admin, "n2:1", "")
	})
}

func TestStreamsThatAreSetApartHaveTheirOwnLimit(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork()
		n1, operator := n.node(t, "n1"), n.node(t, "")
		admin := n1.Admin()
		var all []*Conn
		for range maxApart + MaxAdmin {
			dial(t, operator, Admin, "n1:1", "")
			c := accept(t, admin)
			c.SetApart()
			c.SetApart()
			all = append(all, c)
		}
		checkDialFails(t, operator, Admin, "n1:1", "", ErrRefused)

		all[0].Close()
		all[0].SetApart()
		checkDialFails(t, operator, Admin, "n1:1", "", ErrRefused)
		all[maxApart].SetApart()
		dial(t, operator, Admin, "n1:1", "")
	})
}

func TestStreamKindsHaveSeparateLimits(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork()
		n1, n2, operator := n.node(t, "n1"), n.node(t, "n2"), n.node(t, "")
		raft, admin, control := n2.Raft(), n2.Admin(), n2.Control()
		var first *Conn
		for i := range MaxControl {
			dial(t, n1, Control, "n2:1", "n2")
			if c := accept(t, control); i == 0 {
				first = c
			}
		}
		checkDialFails(t, n1, Control, "n2:1", "n2", ErrRefused)
		for range MaxAdmin {
			dial(t, operator, Admin, "n2:1", "")
			accept(t, admin)
		}
		checkDialFails(t, operator, Admin, "n2:1", "", ErrRefused)
		for range 3 * 15 {
			dial(t, n1, Raft, "n2:1", "n2")
			accept(t, raft)
		}
		first.Close()
		ping(t, dial(t, n1, Control, "n2:1", "n2"), accept(t, control))
	})
}

func TestCutClosesOnlyRaftStreams(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork()
		n1, n2 := n.node(t, "n1"), n.node(t, "n2")
		raft1, raft2, admin2 := n1.Raft(), n2.Raft(), n2.Admin()
		out := dial(t, n1, Raft, "n2:1", "n2")
		outFar := accept(t, raft2)
		in := dial(t, n2, Raft, "n1:1", "n1")
		inFar := accept(t, raft1)
		waiting := dial(t, n2, Raft, "n1:1", "n1") // not accepted yet
		admin := dial(t, n1, Admin, "n2:1", "n2")
		adminFar := accept(t, admin2)

		n1.Cut()
		for _, c := range []net.Conn{out, outFar, in, inFar, waiting} {
			checkClosed(t, c)
		}
		ping(t, admin, adminFar)
		checkDialFails(t, n1, Raft, "n2:1", "n2", ErrCut)
		checkDialFails(t, n2, Raft, "n1:1", "n1", ErrRefused)
		ping(t, dial(t, n1, Admin, "n2:1", "n2"), accept(t, admin2))

		n1.Restore()
		ping(t, dial(t, n1, Raft, "n2:1", "n2"), accept(t, raft2))
		ping(t, dial(t, n2, Raft, "n1:1", "n1"), accept(t, raft1))
	})
}

func TestDropClosesTheStreamsOfOneNode(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork()
		n1, n2, n3 := n.node(t, "n1"), n.node(t, "n2"), n.node(t, "n3")
		raft1, raft2, raft3 := n1.Raft(), n2.Raft(), n3.Raft()
		out := dial(t, n1, Raft, "n2:1", "n2")
		accept(t, raft2)
		dial(t, n2, Raft, "n1:1", "n1")
		in := accept(t, raft1)
		other := dial(t, n1, Raft, "n3:1", "n3")
		otherFar := accept(t, raft3)
		control1 := n1.Control()
		dial(t, n2, Control, "n1:1", "n1")
		control := accept(t, control1)
		start := time.Now()
		n1.Drop("n2")
		checkClosed(t, out)
		checkClosed(t, in)
		checkClosed(t, control)
		if took := time.Since(start); took != 0 {
			t.Errorf("closed after %v, want at once", took)
		}
		ping(t, other, otherFar)
	})
}

func TestDropLeavesTimeForALastAdminAnswer(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork()
		n1, n2, n3 := n.node(t, "n1"), n.node(t, "n2"), n.node(t, "n3")
		admin := n1.Admin()
		far := dial(t, n2, Admin, "n1:1", "n1")
		near := accept(t, admin)
		otherFar := dial(t, n3, Admin, "n1:1", "n1")
		other := accept(t, admin)

		start := time.Now()
		n1.Drop("n2")
		ping(t, near, far)
		checkClosed(t, far)
		if took := time.Since(start); took != LastAnswerTime {
			t.Errorf("closed after %v, want %v", took, LastAnswerTime)
		}
		ping(t, other, otherFar)
	})
}

func TestStreamsWithoutAListenerAreRejected(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork()
		n1, n2 := n.node(t, "n1"), n.node(t, "n2")
		checkDialFails(t, n1, Raft, "n2:1", "n2", ErrRefused)
		raft := n2.Raft()
		near := dial(t, n1, Raft, "n2:1", "n2")
		far := accept(t, raft)
		waiting := dial(t, n1, Raft, "n2:1", "n2")

		raft.Close()
		if _, err := raft.Accept(); !errors.Is(err, net.ErrClosed) {
			t.Errorf("accept after close: %v", err)
		}
		checkClosed(t, waiting)
		ping(t, near, far)
		checkDialFails(t, n1, Raft, "n2:1", "n2", ErrRefused)

		again := n2.Raft()
		raft.Close() // must not affect the new listener
		ping(t, dial(t, n1, Raft, "n2:1", "n2"), accept(t, again))
	})
}

func TestCloseClosesEverything(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork()
		n1, n2 := n.node(t, "n1"), n.node(t, "n2")
		raft, admin := n2.Raft(), n2.Admin()
		near := dial(t, n1, Raft, "n2:1", "n2")
		far := accept(t, raft)
		pending := n.rawConn(t, "n2:1")
		accepted := make(chan error, 1)
		go func() {
			_, err := admin.Accept()
			accepted <- err
		}()
		synctest.Wait()
		began := time.Now()
		if err := n2.Close(); err != nil {
			t.Error(err)
		}
		if took := time.Since(began); took != 0 {
			t.Errorf("close took %v", took)
		}
		for _, c := range []net.Conn{near, far, pending} {
			checkClosed(t, c)
		}
		if err := <-accepted; !errors.Is(err, net.ErrClosed) {
			t.Errorf("accept: %v", err)
		}
		if _, err := n2.Raft().Accept(); !errors.Is(err, net.ErrClosed) {
			t.Errorf("accept on a closed link: %v", err)
		}
		checkDialFails(t, n2, Raft, "n1:1", "n1", ErrClosed)
		if err := n2.Close(); err != nil {
			t.Errorf("second close: %v", err)
		}
	})
}

func TestAcceptIsRetriedAfterAPause(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork()
		n1 := n.node(t, "n1")
		ln := n.listen("n2:1")
		raft := n.node(t, "n2").Raft()
		began := time.Now()
		for range 100 {
			ln.fails <- os.NewSyscallError("accept", errors.New("too many open files"))
		}
		if took := time.Since(began); took < 80*acceptPauseMax || took > 100*acceptPauseMax {
			t.Errorf("100 failures took %v", took)
		}
		ping(t, dial(t, n1, Raft, "n2:1", "n2"), accept(t, raft))
	})
}

func TestWithoutTLSOtherMachinesAreRefused(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		addr     net.Addr
		insecure bool
		ok       bool
	}{
		{tcpAddr("127.0.0.1"), false, true},
		{tcpAddr("127.1.2.3"), false, true},
		{tcpAddr("::1"), false, true},
		{tcpAddr("::ffff:127.0.0.1"), false, true},
		{tcpAddr("10.0.0.1"), false, false},
		{tcpAddr("::"), false, false},
		{tcpAddr("fe80::1"), false, false},
		{memAddr("somewhere"), false, false},
		{tcpAddr("10.0.0.1"), true, true},
		{memAddr("somewhere"), true, true},
	} {
		t.Run(test.addr.String(), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				insecure := func(c *Config) { c.Insecure = test.insecure }
				// n2 sees a connection from the address.
				n := newNetwork()
				dialer := n.node(t, "n1")
				ln := n.listen("n2:1")
				listening := n.node(t, "n2", insecure, func(c *Config) { c.Listener = from{ln, test.addr} })
				listening.Raft()
				// n4 sees a connection to it.
				n.node(t, "n3").Raft()
				careful := n.node(t, "n4", insecure, func(c *Config) { c.DialContext = dialTo(n.DialContext, test.addr) })
				if test.ok {
					dial(t, dialer, Raft, "n2:1", "n2")
					dial(t, careful, Raft, "n3:1", "n3")
				} else {
					checkDialFails(t, dialer, Raft, "n2:1", "n2", ErrRefused)
					checkDialFails(t, careful, Raft, "n3:1", "n3", ErrInsecure)
				}
			})
		})
	}
}
