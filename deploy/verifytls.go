package deploy

import (
	"bufio"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/link"
	"github.com/ticketing-io/ticketing/internal/base/certs"
)

// handshakeTimeout bounds a handshake, which runs within this process.
const handshakeTimeout = 5 * time.Second

// certificates checks the chain, validity, key, names and usages of every certificate.
func (v *verifier) certificates() {
	cluster, service := v.trusted(ClusterCA), v.trusted(ServiceCA)
	both := []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}
	n := 0
	verify := func(file, key string, roots *x509.CertPool, uri string, usages []x509.ExtKeyUsage, hosts []string) {
		if v.b.text(file) != nil && !v.provided(file) {
			n++
			v.certificate(file, key, roots, uri, usages, hosts)
		}
	}
	for i := range v.spec.Nodes {
		node := &v.spec.Nodes[i]
		dir := nodeDir(node.ID) + "/"
		if v.b.text(dir+nodeCert) == nil {
			v.fault(dir+nodeCert, "missing: the node can't connect to the others")
		}
		verify(dir+nodeCert, dir+nodeKey, cluster, link.NodeURI+node.ID, both, nil)
		if p, ok := v.b.provided(&v.spec, i); ok {
			n++
			v.providedCertificate(p)
		}
		server := []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}
		verify(dir+serverCert, dir+serverKey, service, "", server, v.spec.names(i))
		verify(dir+adminCert, dir+adminKey, service, "", server, v.spec.names(i))
	}
	for _, name := range v.b.below("clients") {
		dir := clientDir(name) + "/"
		verify(dir+"client.pem", dir+"client-key.pem", service, clientURI+v.spec.Name+"/"+name, []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}, nil)
	}
	for _, name := range v.b.below("admins") {
		dir := adminDir(name) + "/"
		verify(dir+"operator.pem", dir+"operator-key.pem", cluster, link.OperatorURI+name, []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}, nil)
	}
	v.checked("%d certificates", n)
}

// trusted returns the CA and, during its replacement, the next or previous one.
func (v *verifier) trusted(name string) *x509.CertPool {
	pool := x509.NewCertPool()
	for _, suffix := range []string{"", "-next", "-old"} {
		data := v.b.text(caFile(name, suffix))
		if data == nil {
			if suffix == "" {
				v.fault(caFile(name, ""), "missing: certificates can't be checked without it")
			}
			continue
		}
		cas, err := parseCertificates(data)
		if err != nil {
			v.fault(caFile(name, suffix), "%v", err)
			continue
		}
		v.times(caFile(name, suffix), cas[0].NotBefore, cas[0].NotAfter)
		if c := cas[0]; !c.IsCA || c.MaxPathLen != 0 || !c.MaxPathLenZero {
			v.fault(caFile(name, suffix), "not a CA with path length 0: it could sign further CAs")
		}
		pool.AddCert(cas[0])
	}
	if v.b.text(caFile(name, "-key")) != nil {
		v.note(caFile(name, "-key"), "CA key in the bundle: move it to offline storage")
	}
	return pool
}

func (v *verifier) times(file string, start, end time.Time) {
	stage := certs.Term{NotBefore: start, NotAfter: end}.Stage(v.Now)
	switch {
	case stage == certs.Expired:
		v.fault(file, "expired on %s: %s", end.Format(time.DateOnly), v.renewal(file))
	case v.Now.Before(start):
		v.fault(file, "not valid before %s: check the clock of this machine", start.Format(time.RFC3339))
	case stage != certs.Valid:
		v.note(file, "expires on %s: %s", end.Format(time.DateOnly), v.renewal(file))
	}
}

// series checks the dates and the key of a certificate file, and returns its content, or nil if it is invalid.
func (v *verifier) series(file, keyFile string) *certs.Series {
	series, err := certs.Parse(v.b.text(file))
	if err != nil {
		v.fault(file, "%v", err)
		return nil
	}
	v.times(file, series.Start(), series.End())
	if key := v.b.text(keyFile); key == nil {
		v.note(keyFile, "not in the bundle: it was moved, or created elsewhere")
	} else if _, err := certs.KeyPair(v.b.text(file), key); errors.Is(err, certs.ErrEncryptedKey) {
		v.fault(keyFile, "%v", err)
	} else if err != nil {
		v.fault(keyFile, "doesn't match %s: %v", file, err)
	}
	return series
}

// providedCertificate checks only what clients need, because the admin's CA decides what else a certificate contains.
func (v *verifier) providedCertificate(p providedCertificate) {
	series := v.series(p.file, p.keyFile)
	if series == nil {
		return
	}
	faults, doubts := p.check(series, v.Now)
	v.Faults = append(v.Faults, faults...)
	v.Notes = append(v.Notes, doubts...)
}

// certificate checks one generated file: the certificate that is in use, and those of its series that follow.
func (v *verifier) certificate(file, keyFile string, roots *x509.CertPool, uri string, usages []x509.ExtKeyUsage, hosts []string) {
	series := v.series(file, keyFile)
	if series == nil {
		return
	}
	trusted := x509.VerifyOptions{Roots: roots, Intermediates: x509.NewCertPool(), CurrentTime: v.Now}
	for _, c := range series.Chain {
		trusted.Intermediates.AddCert(c)
	}
	want := leaf{hosts: hosts, uri: uri, usages: usages}
	current := slices.Index(series.Leaves, series.At(v.Now))
	v.leaf(file, series.Leaves[current], want, trusted)
	for _, next := range series.Leaves[current+1:] {
		trusted.CurrentTime = next.NotAfter
		v.leaf(file, next, want, trusted)
	}
}

// leaf checks the identity, names, usages and chain of one certificate.
func (v *verifier) leaf(file string, cert *x509.Certificate, want leaf, trusted x509.VerifyOptions) {
	uri, usages, hosts := want.uri, want.usages, want.hosts
	identity := ""
	for _, u := range cert.URIs {
		if strings.HasPrefix(u.Scheme, "ticketing") {
			identity = u.String()
		}
	}
	if identity != uri {
		v.fault(file, "wrong identity %q: must be %q", identity, uri)
	}
	for _, usage := range usages {
		if err := certs.CheckUsage(usage, cert); err != nil {
			v.fault(file, "%v", err)
			continue
		}
		for _, host := range append([]string{""}, hosts...) {
			trusted.DNSName, trusted.KeyUsages = exampleHost(host), []x509.ExtKeyUsage{usage}
			if _, err := cert.Verify(trusted); err != nil {
				v.fault(file, "%v", err)
			}
		}
	}
	for _, usage := range []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth} {
		if !slices.Contains(usages, usage) && (slices.Contains(cert.ExtKeyUsage, usage) || len(cert.ExtKeyUsage) == 0) {
			v.fault(file, "allows more key usages than it needs")
		}
	}
}

// handshakes runs TLS handshakes of clients, console users and other nodes with each node,
// including some that must fail.
func (v *verifier) handshakes() {
	n := 0
	check := func(file, what string, server, client *tls.Config, wanted bool) {
		n++
		switch err := handshake(server, client); {
		case wanted && err != nil:
			v.fault(file, "TLS handshake failed: %s: %v", what, err)
		case !wanted && err == nil:
			v.fault(file, "TLS handshake must be rejected, but was accepted: %s", what)
		}
	}
	for i := range v.spec.Nodes {
		node := &v.spec.Nodes[i]
		c, ok := v.configs[node.ID]
		if !ok {
			continue
		}
		dir := nodeDir(node.ID) + "/"
		if server, err := c.ListenerTLS(); err == nil && server != nil {
			server.Time = func() time.Time { return v.Now }
			v.clientHandshakes(node, server, check)
		}
		if server, err := c.AdminTLS(); err == nil && server != nil {
			server.Time = func() time.Time { return v.Now }
			if own, _ := c.ListenerTLS(); own != nil {
				own.Time = server.Time
				server = &tls.Config{GetConfigForClient: certs.NewChoice(server, own, node.host()).ConfigFor}
			}
			for _, name := range v.b.below("admins") {
				if ca := v.b.text(adminDir(name) + "/ca.pem"); ca != nil {
					check(dir+adminCert, "console user "+name, server, v.client(node.host(), ca, nil), true)
				}
			}
		}
		v.peerHandshakes(node, check)
	}
	v.checked("%d TLS handshakes, including those that must be rejected", n)
}

// handshakeCheck runs a handshake and reports a fault if the result is not the wanted one.
type handshakeCheck = func(file, what string, server, client *tls.Config, wanted bool)

func (v *verifier) clientHandshakes(node *Node, server *tls.Config, check handshakeCheck) {
	file := nodeDir(node.ID) + "/" + serverCert
	hosts := node.Hosts
	if v.spec.ownCertificates() {
		hosts = hosts[:1] // the others are aliases, which a provided certificate may lack
	}
	for _, name := range v.b.below("clients") {
		ca := v.b.text(clientDir(name) + "/ca.pem")
		if ca == nil {
			continue
		}
		cert := v.pair(clientDir(name)+"/client.pem", clientDir(name)+"/client-key.pem")
		for _, host := range hosts {
			if cert != nil || !v.spec.ClientTLS.ClientCertificates { // otherwise, the certificate was handed out
				check(file, "client "+name+" to "+host, server, v.client(host, ca, cert), true)
			}
		}
		if v.spec.ClientTLS.ClientCertificates {
			check(file, "client without a certificate", server, v.client(node.host(), ca, nil), false)
			check(file, "client with a node's certificate", server, v.client(node.host(), ca, v.pair(nodeDir(node.ID)+"/"+nodeCert, nodeDir(node.ID)+"/"+nodeKey)), false)
		}
	}
}

// peerHandshakes connects to a node like other nodes do. Client certificates must be rejected.
func (v *verifier) peerHandshakes(node *Node, check handshakeCheck) {
	dir := nodeDir(node.ID) + "/"
	own := v.pair(dir+nodeCert, dir+nodeKey)
	if own == nil {
		return
	}
	pool := poolOf(v.b.text(dir + clusterCAs))
	server := &tls.Config{
		MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{*own}, ClientAuth: tls.RequireAndVerifyClientCert, ClientCAs: pool,
		Time: func() time.Time { return v.Now },
	}
	peer := func(cert *tls.Certificate, ca []byte) *tls.Config {
		return &tls.Config{
			MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{*cert},
			// Like core/link, verify the chain but not the host name, because nodes may move.
			InsecureSkipVerify: true,
			VerifyConnection: func(s tls.ConnectionState) error {
				_, err := s.PeerCertificates[0].Verify(x509.VerifyOptions{Roots: poolOf(ca), CurrentTime: v.Now, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}})
				return err
			},
		}
	}
	for i := range v.spec.Nodes {
		other := nodeDir(v.spec.Nodes[i].ID) + "/"
		if cert := v.pair(other+nodeCert, other+nodeKey); cert != nil && v.spec.Nodes[i].ID != node.ID {
			check(dir+nodeCert, "node "+v.spec.Nodes[i].ID, server, peer(cert, v.b.text(other+clusterCAs)), true)
		}
	}
	for _, name := range v.b.below("clients") {
		if cert := v.pair(clientDir(name)+"/client.pem", clientDir(name)+"/client-key.pem"); cert != nil {
			check(dir+nodeCert, "client "+name+" as a node", server, peer(cert, v.b.text(dir+clusterCAs)), false)
		}
	}
}

// pair returns a certificate with its key, or nil if one is missing or invalid. Other checks
// report that.
func (v *verifier) pair(cert, key string) *tls.Certificate {
	pair, err := certs.ParsePair(v.b.text(cert), v.b.text(key))
	if err != nil {
		return nil
	}
	return pair.Certificate(v.Now)
}

func (v *verifier) client(host string, ca []byte, cert *tls.Certificate) *tls.Config {
	c := &tls.Config{MinVersion: tls.VersionTLS12, ServerName: host, RootCAs: poolOf(ca), Time: func() time.Time { return v.Now }}
	if cert != nil {
		c.Certificates = []tls.Certificate{*cert}
	}
	return c
}

// handshake connects a server and a client within this process. The server also sends a byte,
// because in TLS 1.3 the client finishes before the server has verified the client's certificate.
func handshake(server, client *tls.Config) error {
	near, far := net.Pipe()
	deadline := time.Now().Add(handshakeTimeout)
	if err := errors.Join(near.SetDeadline(deadline), far.SetDeadline(deadline)); err != nil {
		return err
	}
	served := make(chan error, 1)
	go func() {
		defer far.Close()
		s := tls.Server(buffered(far), server)
		_, err := s.Write([]byte{0})
		served <- err
	}()
	c := tls.Client(buffered(near), client)
	_, err := c.Read(make([]byte, 1))
	near.Close()
	if serverErr := <-served; serverErr != nil && err == nil {
		return fmt.Errorf("rejected by the server: %w", serverErr)
	}
	return err
}

// maxFlight is the most bytes that one side of a handshake is expected to write at once.
const maxFlight = 32 << 10

// bufferedConn reads all that the other end of a pipe has written. Otherwise, a side that rejects a
// certificate would send its alert while the other one still writes, and both would block.
type bufferedConn struct {
	net.Conn
	in *bufio.Reader
}

func buffered(c net.Conn) net.Conn { return bufferedConn{c, bufio.NewReaderSize(c, maxFlight)} }

// Read reads through the buffer.
func (c bufferedConn) Read(p []byte) (int, error) { return c.in.Read(p) }
