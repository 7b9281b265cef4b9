package link

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestStreamsReachTheListenerOfTheirKind(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork()
		n1, n2, operator := n.node(t, "n1"), n.node(t, "n2"), n.node(t, "")
		raft, admin := n2.Raft(), n2.Admin()

		near := dial(t, n1, Raft, "n2:1", "n2")
		far := accept(t, raft)
		ping(t, near, far)
		ping(t, far, near)
		if near.Peer() != (Identity{ID: "n2"}) || far.Peer() != (Identity{ID: "n1"}) {
			t.Errorf("got peers %v and %v", near.Peer(), far.Peer())
		}

		near = dial(t, n1, Admin, "n2:1", "")
		far = accept(t, admin)
		ping(t, near, far)
		if near.Peer() != (Identity{ID: "n2"}) || far.Peer() != (Identity{ID: "n1"}) {
			t.Errorf("got peers %v and %v", near.Peer(), far.Peer())
		}

		near = dial(t, operator, Admin, "n2:1", "")
		far = accept(t, admin)
		ping(t, near, far)
		if far.Peer() != (Identity{Operator: true}) {
			t.Errorf("got peer %v, want an operator without a name", far.Peer())
		}
	})
}

func TestHandshakeDeadlineDoesNotOutliveTheHandshake(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork()
		n1, n2 := n.node(t, "n1"), n.node(t, "n2")
		raft := n2.Raft()
		near := dial(t, n1, Raft, "n2:1", "n2")
		far := accept(t, raft)
		time.Sleep(time.Hour)
		ping(t, near, far)
		for _, c := range []net.Conn{near, far} {
			c.SetReadDeadline(time.Now().Add(time.Second))
			if _, err := c.Read(make([]byte, 1)); !errors.Is(err, os.ErrDeadlineExceeded) {
				t.Errorf("read past its deadline: got error %v", err)
			}
		}
	})
}

func TestDialRejectsStreamsThatAreNotAllowed(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork()
		n1, operator := n.node(t, "n1"), n.node(t, "")
		n2, gone := n.node(t, "n2"), n.node(t, removedNode)
		n2.Raft()
		n2.Admin()
		n2.Control()
		for _, kind := range []Kind{Raft, Admin, Control} {
			checkDialFails(t, gone, kind, "n2:1", "n2", ErrRemoved)
			checkDialFails(t, n1, kind, "n2:1", "n3", ErrWrongNode)
		}
		checkDialFails(t, gone, Admin, "n2:1", "", ErrRemoved)
		for _, kind := range []Kind{Raft, Control} {
			if _, err := n1.Dial(context.Background(), kind, "n2:1", ""); err == nil {
				t.Errorf("opened a %s stream without a node ID", kind)
			}
			if _, err := operator.Dial(context.Background(), kind, "n2:1", "n2"); err == nil {
				t.Errorf("an operator opened a %s stream", kind)
			}
		}
		if _, err := n1.Dial(context.Background(), Raft, "n4:1", "n4"); err == nil {
			t.Error("opened a stream to an address without a listener")
		}
	})
}

// Before Start, a node does not know which nodes were removed.
func TestConnectionsAreAnsweredOnlyAfterStart(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork()
		gone := n.node(t, removedNode)
		n1, err := Listen(context.Background(), Config{NodeID: "n1", Insecure: true, Listener: n.listen("n1:1")})
		if err != nil {
			t.Fatal(err)
		}
		defer n1.Close()
		answered := make(chan error, 1)
		go func() {
			_, err := gone.Dial(context.Background(), Raft, "n1:1", "n1")
			answered <- err
		}()
		synctest.Wait()
		if len(answered) > 0 {
			t.Errorf("answered before Start: %v", <-answered)
		}
		n1.Start(func(id string) bool { return id == removedNode })
		if err := <-answered; !errors.Is(err, ErrRemoved) {
			t.Errorf("after Start: got %v, want %v", err, ErrRemoved)
		}
	})
}

// The listening side checks every hello, even if an honest dialer would never send it.
func TestListenerChecksEveryHello(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		data hello
		want answer
	}{
		"a node":                    {hello{version, byte(Raft), "n1", "n2"}, answerOK},
		"an operator":               {hello{version, byte(Admin), "", ""}, answerOK},
		"an operator for raft":      {hello{version, byte(Raft), "", "n2"}, answerRefused},
		"raft to any node":          {hello{version, byte(Raft), "n1", ""}, answerRefused},
		"raft to another node":      {hello{version, byte(Raft), "n1", "n3"}, answerWrongNode},
		"a node for control":        {hello{version, byte(Control), "n1", "n2"}, answerOK},
		"an operator for control":   {hello{version, byte(Control), "", "n2"}, answerRefused},
		"control to any node":       {hello{version, byte(Control), "n1", ""}, answerRefused},
		"control of a removed node": {hello{version, byte(Control), removedNode, "n2"}, answerRemoved},
		"an unknown kind":           {hello{version, 4, "n1", "n2"}, answerRefused},
		"no kind":                   {hello{version, 0, "n1", "n2"}, answerRefused},
		"a removed node":            {hello{version, byte(Raft), removedNode, "n2"}, answerRemoved},
		"an older version":          {hello{oldestVersion - 1, byte(Raft), "n1", "n2"}, answerVersion},
		"a newer version":           {hello{version + 1, byte(Raft), "n1", "n2"}, answerVersion},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := newNetwork()
				n2 := n.node(t, "n2")
				n2.Raft()
				n2.Admin()
				n2.Control()
				c := n.rawConn(t, "n2:1")
				if greeting, err := readHello(c); err != nil || greeting != (hello{version: version, id: "n2"}) {
					t.Fatalf("got greeting %+v, %v", greeting, err)
				}
				request := appendHello(nil, test.data)
				if test.data.version == version {
					request = append(request, 0, 0) // an empty introduction
				}
				if _, err := c.Write(request); err != nil {
					t.Fatal(err)
				}
				got, err := readHello(c)
				if err != nil || answer(got.code) != test.want {
					t.Errorf("got answer %+v, %v, want %d", got, err, test.want)
				}
				if test.want != answerOK {
					checkClosed(t, c)
				}
			})
		})
	}
}

func TestDialErrors(t *testing.T) {
	t.Parallel()
	ok := hello{version: version, id: "n2"}
	for name, test := range map[string]struct {
		greeting, answer string
		want             error
	}{
		"refused at once":            {encode(hello{version: version, code: byte(answerRefused)}), "", ErrRefused},
		"removed":                    {encode(ok), encode(hello{version: version, code: byte(answerRemoved), id: "n2"}), ErrRemoved},
		"wrong node, by its answer":  {encode(ok), encode(hello{version: version, code: byte(answerWrongNode)}), ErrWrongNode},
		"wrong node, by its ID":      {encode(hello{version: version, id: "n3"}), "", ErrWrongNode},
		"version":                    {encode(ok), encode(hello{version: version, code: byte(answerVersion)}), ErrVersion},
		"an older version":           {encode(hello{version: oldestVersion - 1, id: "n2"}), "", ErrTooOld},
		"an unknown answer":          {encode(ok), encode(hello{version: 7, code: 99}), ErrRefused},
		"no node ID":                 {encode(hello{version: version}), "", ErrUntrusted},
		"another protocol":           {"220 mail.example.org ESMTP\r\n", "", ErrUntrusted},
		"silence":                    {"", "", os.ErrDeadlineExceeded},
		"silence after the greeting": {encode(ok), "", os.ErrDeadlineExceeded},
		"half a hello":               {encode(ok)[:6], "", os.ErrDeadlineExceeded},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := newNetwork()
				ln := n.listen("n2:1")
				n1 := n.node(t, "n1")
				go func() {
					c, err := ln.Accept()
					if err != nil {
						return
					}
					defer c.Close()
					io.WriteString(c, test.greeting)
					readHello(c)
					c.Read(make([]byte, 2)) // an empty introduction
					io.WriteString(c, test.answer)
					io.Copy(io.Discard, c)
				}()
				began := time.Now()
				checkDialFails(t, n1, Raft, "n2:1", "n2", test.want)
				if took := time.Since(began); took > HandshakeTimeout {
					t.Errorf("dial took %v, want at most %v", took, HandshakeTimeout)
				}
				n1.Close()
				if len(n1.open) != 0 {
					t.Errorf("%d streams are registered after Close", len(n1.open))
				}
			})
		})
	}
}

func encode(h hello) string { return string(appendHello(nil, h)) }

func TestDialerAnswersANewerNodeWithItsOwnVersion(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork()
		ln := n.listen("n2:1")
		n1 := n.node(t, "n1")
		spoken := make(chan hello, 1)
		go func() {
			c, _ := ln.Accept()
			c.Write(appendHello(nil, hello{version: version + 1, id: "n2"}))
			h, _ := readHello(c)
			spoken <- h
			c.Read(make([]byte, 2)) // an empty introduction
			c.Write(append(appendHello(nil, hello{version: version + 1, id: "n2"}), 0, 0))
		}()
		dial(t, n1, Raft, "n2:1", "n2")
		if h := <-spoken; h.version != version {
			t.Errorf("got version %d, want %d", h.version, version)
		}
	})
}

func TestDialEndsWithItsContextOrLink(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		end  func(cancel context.CancelFunc, l *Link)
		want error
	}{
		"cancelled": {func(cancel context.CancelFunc, _ *Link) { cancel() }, context.Canceled},
		"cut":       {func(_ context.CancelFunc, l *Link) { l.Cut() }, ErrCut},
		"closed":    {func(_ context.CancelFunc, l *Link) { l.Close() }, ErrClosed},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := newNetwork()
				ln := n.listen("n2:1")
				defer ln.Close()
				n1 := n.node(t, "n1")
				ctx, cancel := context.WithCancel(context.Background())
				defer cancel()
				failed := make(chan error, 1)
				go func() {
					_, err := n1.Dial(ctx, Raft, "n2:1", "n2")
					failed <- err
				}()
				conn, _ := ln.Accept()
				synctest.Wait()
				test.end(cancel, n1)
				if err := <-failed; !errors.Is(err, test.want) {
					t.Errorf("error %v, want %v", err, test.want)
				}
				checkClosed(t, conn)
			})
		})
	}
}

func TestDialAddressFormat(t *testing.T) {
	t.Parallel()
	n1 := start(t, Config{NodeID: "n1", DialContext: func(_ context.Context, _, addr string) (net.Conn, error) {
		return nil, errors.New("dialed " + addr)
	}})
	for _, addr := range []string{"node-2.example.org:5226", "[::1]:5226", "[fe80::1%eth0]:5226", "10.0.0.2:5226"} {
		if _, err := n1.Dial(context.Background(), Raft, addr, "n2"); err == nil || !strings.Contains(err.Error(), "dialed "+addr) {
			t.Errorf("%s: %v", addr, err)
		}
	}
	for _, addr := range []string{"", "n2", "::1:5226"} {
		if _, err := n1.Dial(context.Background(), Raft, addr, "n2"); err == nil || strings.Contains(err.Error(), "dialed") {
			t.Errorf("%s: %v", addr, err)
		}
	}
}
