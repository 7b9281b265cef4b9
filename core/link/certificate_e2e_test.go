package link

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"net/url"
	"os"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/internal/testca"
	"github.com/ticketing-io/ticketing/internal/base/certs"
)

// startTLS starts a link with TLS. Nodes listen on a loopback port.
func startTLS(t *testing.T, cfg Config, ca *testca.CA, pair testca.Pair) *Link {
	t.Helper()
	cfg.TLS, cfg.Logger = files(t, ca, pair), testLogger(t)
	if cfg.NodeID != "" {
		cfg.Listen = "127.0.0.1:0"
	}
	return start(t, cfg)
}

func files(t *testing.T, ca *testca.CA, pair testca.Pair) Files {
	t.Helper()
	dir := t.TempDir()
	cert, key := pair.WriteFiles(t, dir)
	return Files{Cert: cert, Key: key, CA: ca.WriteFile(t, dir)}
}

// attacker starts a link with a certificate that Listen would reject.
func attacker(t *testing.T, id string, ca *testca.CA, pair testca.Pair) *Link {
	t.Helper()
	good := testca.New(t)
	cfg := Config{NodeID: id}
	fit := good.Node(t, id)
	if id == "" {
		fit = good.Operator(t, "mallory")
	}
	l := startTLS(t, cfg, good, fit)
	self := Identity{ID: id, Operator: id == ""}
	certFile, keyFile := pair.WriteFiles(t, t.TempDir())
	certPEM, _ := readFile(certFile)
	keyPEM, _ := readFile(keyFile)
	own, err := certs.ParsePair(certPEM, keyPEM)
	if err != nil {
		t.Fatal(err)
	}
	l.creds.Store(&credentials{pair: own, ca: ca.Pool(), self: self})
	return l
}

func TestStreamsWithTLS(t *testing.T) {
	t.Parallel()
	ca := testca.New(t)
	n1 := startTLS(t, Config{NodeID: "n1"}, ca, ca.Node(t, "n1"))
	n2 := startTLS(t, Config{NodeID: "n2"}, ca, ca.Node(t, "n2"))
	alice := startTLS(t, Config{}, ca, ca.Operator(t, "alice", clientOnly))
	onNode := startTLS(t, Config{}, ca, ca.Node(t, "n1")) // an operator's command on the machine of n1
	raft, admin, control := n2.Raft(), n2.Admin(), n2.Control()
	addr := n2.Addr().String()
	for _, test := range []struct {
		from *Link
		kind Kind
		want string
		at   net.Listener
		peer Identity
	}{
		{n1, Raft, "n2", raft, Identity{ID: "n1"}},
		{n1, Admin, "n2", admin, Identity{ID: "n1"}},
		{n1, Control, "n2", control, Identity{ID: "n1"}},
		{n1, Admin, "", admin, Identity{ID: "n1"}},
		{alice, Admin, "n2", admin, Identity{ID: "alice", Operator: true}},
		{alice, Admin, "", admin, Identity{ID: "alice", Operator: true}},
		{onNode, Admin, "", admin, Identity{ID: "n1"}},
	} {
		near := dial(t, test.from, test.kind, addr, test.want)
		far := accept(t, test.at)
		ping(t, near, far)
		ping(t, far, near)
		if near.Peer() != (Identity{ID: "n2"}) || far.Peer() != test.peer {
			t.Errorf("got peers %v and %v, want node n2 and %v", near.Peer(), far.Peer(), test.peer)
		}
		state := near.Conn.(*tls.Conn).ConnectionState()
		if state.Version != tls.VersionTLS13 || state.DidResume {
			t.Errorf("got TLS version %x, resumed %t; want TLS 1.3 without resumption", state.Version, state.DidResume)
		}
	}
	if _, err := alice.Dial(context.Background(), Raft, addr, "n2"); err == nil {
		t.Error("an operator could open a raft stream")
	}
}

func clientOnly(c *x509.Certificate)  { c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth} }
func serverOnly(c *x509.Certificate)  { c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth} }
func expired(c *x509.Certificate)     { c.NotAfter = time.Now().Add(-time.Minute) }
func notYetValid(c *x509.Certificate) { c.NotBefore = time.Now().Add(time.Minute) }
func withoutURI(c *x509.Certificate)  { c.URIs = nil }

func alsoNode(t *testing.T, id string) func(*x509.Certificate) {
	return func(c *x509.Certificate) { c.URIs = append(c.URIs, testca.URI(t, "ticketing://node/"+id)) }
}

func byHost(id string) func(*x509.Certificate) {
	return func(c *x509.Certificate) {
		c.URIs = []*url.URL{}
		c.Subject.CommonName = id
		c.DNSNames, c.IPAddresses = []string{id, "localhost"}, []net.IP{net.IPv4(127, 0, 0, 1)}
	}
}

// The dialer claims to be n1, but none of these certificates is a valid one of n1.
func TestDialersWithAnInvalidNodeCertificateAreRejected(t *testing.T) {
	t.Parallel()
	ca, other := testca.New(t), testca.New(t)
	n2 := startTLS(t, Config{NodeID: "n2"}, ca, ca.Node(t, "n2"))
	n2.Raft()
	n2.Admin()
	n2.Control()
	for name, pair := range map[string]testca.Pair{
		"of another CA":             other.Node(t, "n1"),
		"self-signed":               selfSigned(t, other),
		"expired":                   ca.Node(t, "n1", expired),
		"not valid yet":             ca.Node(t, "n1", notYetValid),
		"without a URI":             ca.Node(t, "n1", withoutURI),
		"of a host":                 ca.Node(t, "n1", byHost("n1")),
		"of another node":           ca.Node(t, "n3"),
		"of the dialed node":        ca.Node(t, "n2"),
		"of two nodes":              ca.Node(t, "n1", alsoNode(t, "n3")),
		"of an operator":            ca.Operator(t, "n1"),
		"of an operator and a node": ca.Operator(t, "n1", alsoNode(t, "n1")),
		"of a client":               ca.Client(t),
		"of a server":               ca.Server(t),
		"of a node, server only":    ca.Node(t, "n1", serverOnly),
	} {
		t.Run(name, func(t *testing.T) {
			l := attacker(t, "n1", ca, pair)
			for _, kind := range []Kind{Raft, Admin, Control} {
				checkDialFails(t, l, kind, n2.Addr().String(), "n2", ErrRefused)
			}
		})
	}
}

func TestDialersWithAnInvalidOperatorCertificateAreRejected(t *testing.T) {
	t.Parallel()
	ca, other := testca.New(t), testca.New(t)
	n2 := startTLS(t, Config{NodeID: "n2"}, ca, ca.Node(t, "n2"))
	n2.Raft()
	n2.Admin()
	for name, pair := range map[string]testca.Pair{
		"of another CA": other.Operator(t, "alice"),
		"expired":       ca.Operator(t, "alice", expired),
		"without a URI": ca.Operator(t, "alice", withoutURI),
		"of a client":   ca.Client(t),
		"of a server":   ca.Server(t),
		"server only":   ca.Operator(t, "alice", serverOnly),
		"of a node":     ca.Node(t, "n1"),
	} {
		t.Run(name, func(t *testing.T) {
			l := attacker(t, "", ca, pair)
			checkDialFails(t, l, Admin, n2.Addr().String(), "n2", ErrRefused)
		})
	}
}

// The listener claims to be n2, but none of these certificates is a valid one of n2.
func TestListenersWithAnInvalidCertificateAreRejected(t *testing.T) {
	t.Parallel()
	ca, other := testca.New(t), testca.New(t)
	n1 := startTLS(t, Config{NodeID: "n1"}, ca, ca.Node(t, "n1"))
	for name, test := range map[string]struct {
		pair testca.Pair
		want error
		any  error // for an admin stream to any node
	}{
		"of another CA":             {other.Node(t, "n2"), ErrUntrusted, ErrUntrusted},
		"self-signed":               {selfSigned(t, other), ErrUntrusted, ErrUntrusted},
		"expired":                   {ca.Node(t, "n2", expired), ErrUntrusted, ErrUntrusted},
		"not valid yet":             {ca.Node(t, "n2", notYetValid), ErrUntrusted, ErrUntrusted},
		"without a URI":             {ca.Node(t, "n2", withoutURI), ErrUntrusted, ErrUntrusted},
		"of the address":            {ca.Node(t, "n2", byHost("n2")), ErrUntrusted, ErrUntrusted},
		"of two nodes":              {ca.Node(t, "n2", alsoNode(t, "n3")), ErrUntrusted, ErrUntrusted},
		"of an operator":            {ca.Operator(t, "n2"), ErrUntrusted, ErrUntrusted},
		"of an operator and a node": {ca.Operator(t, "n2", alsoNode(t, "n2")), ErrUntrusted, ErrUntrusted},
		"of a client":               {ca.Client(t), ErrUntrusted, ErrUntrusted},
		"of a server":               {ca.Server(t), ErrUntrusted, ErrUntrusted},
		"of a node, client only":    {ca.Node(t, "n2", clientOnly), ErrUntrusted, ErrUntrusted},
		// Any node would do for the admin stream, but the hello says n2 and the certificate n3.
		"of another node": {ca.Node(t, "n3"), ErrWrongNode, ErrUntrusted},
	} {
		t.Run(name, func(t *testing.T) {
			l := attacker(t, "n2", ca, test.pair)
			l.Raft()
			l.Admin()
			checkDialFails(t, n1, Raft, l.Addr().String(), "n2", test.want)
			checkDialFails(t, n1, Admin, l.Addr().String(), "n2", test.want)
			checkDialFails(t, n1, Admin, l.Addr().String(), "", test.any)
		})
	}
}

func selfSigned(t *testing.T, own *testca.CA) testca.Pair {
	return own.Node(t, "n2", func(c *x509.Certificate) { c.Subject = own.Cert.Subject })
}

func TestDialerSendsItsCertificateOnlyToNodes(t *testing.T) {
	t.Parallel()
	ca, other := testca.New(t), testca.New(t)
	n1 := startTLS(t, Config{NodeID: "n1"}, ca, ca.Node(t, "n1"))
	ln, err := tls.Listen("tcp", "127.0.0.1:0", &tls.Config{
		Certificates: []tls.Certificate{other.Node(t, "n2").TLS()}, ClientAuth: tls.RequestClientCert,
	})
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	shown := make(chan int, 1)
	go func() {
		c, err := ln.Accept()
		if err != nil {
			return
		}
		defer c.Close()
		c.(*tls.Conn).Handshake()
		shown <- len(c.(*tls.Conn).ConnectionState().PeerCertificates)
	}()
	checkDialFails(t, n1, Raft, ln.Addr().String(), "n2", ErrUntrusted)
	if n := <-shown; n != 0 {
		t.Errorf("the dialer sent %d certificates, want none", n)
	}
}

func TestADialerWithoutACertificateIsRefused(t *testing.T) {
	t.Parallel()
	ca := testca.New(t)
	n2 := startTLS(t, Config{NodeID: "n2"}, ca, ca.Node(t, "n2"))
	n2.Raft()
	for name, cfg := range map[string]*tls.Config{
		"without": {RootCAs: ca.Pool(), InsecureSkipVerify: true},
		"TLS 1.2": {InsecureSkipVerify: true, Certificates: []tls.Certificate{ca.Node(t, "n1").TLS()}, MaxVersion: tls.VersionTLS12},
	} {
		c, err := tls.Dial("tcp", n2.Addr().String(), cfg)
		if err != nil {
			continue
		}
		c.SetDeadline(time.Now().Add(HandshakeTimeout))
		if h, err := readHello(c); err == nil {
			t.Errorf("%s: got greeting %+v, want none", name, h)
		}
		c.Close()
	}
}

func TestPlainTCPAndTLSDoNotConnect(t *testing.T) {
	t.Parallel()
	ca := testca.New(t)
	secure := startTLS(t, Config{NodeID: "n1"}, ca, ca.Node(t, "n1"))
	plain := start(t, Config{NodeID: "n2", Listen: "127.0.0.1:0", Logger: testLogger(t)})
	plain.Raft()
	checkDialFails(t, secure, Raft, plain.Addr().String(), "n2", ErrUntrusted)
	ctx, cancel := context.WithTimeout(context.Background(), 50*time.Millisecond)
	defer cancel()
	_, err := plain.Dial(ctx, Raft, secure.Addr().String(), "n1")
	if !errors.Is(err, context.DeadlineExceeded) && !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("plain dial to a node with TLS: got %v, want a timeout", err)
	}
}

func TestStreamsOverRealSockets(t *testing.T) {
	t.Parallel()
	n1 := start(t, Config{NodeID: "n1", Listen: "127.0.0.1:0"})
	n2 := start(t, Config{NodeID: "n2", Listen: "[::1]:0"})
	raft1, raft2 := n1.Raft(), n2.Raft()
	ping(t, dial(t, n1, Raft, n2.Addr().String(), "n2"), accept(t, raft2))
	_, port, _ := net.SplitHostPort(n1.Addr().String())
	near, far := dial(t, n2, Raft, "localhost:"+port, "n1"), accept(t, raft1)
	ping(t, near, far)
	n1.Cut()
	if _, err := near.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
		t.Errorf("read after Cut: got %v, want EOF", err)
	}
}
