//go:build e2e && unix

package librarytest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/clientlib/clientfile"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

func replaceClientFile(t *testing.T, path string, content clientfile.File) {
	t.Helper()
	check(t, errors.Join(os.WriteFile(path+".new", content.Encode(), 0o600), os.Rename(path+".new", path)))
}

// clientFileEnv returns an environment in which only a new client file names the servers.
func clientFileEnv(t *testing.T, content clientfile.File) (env []string, path string) {
	path = filepath.Join(t.TempDir(), clientfile.Name)
	replaceClientFile(t, path, content)
	return []string{"PATH=" + os.Getenv("PATH"), clientfile.Env + "=" + path}, path
}

// The test uses the bundle's file without the leader, like an old one after a node was replaced.
func TestClientFileInEveryLibrary(t *testing.T) {
	t.Parallel()
	libraries := buildLibraries(t)
	c := testcluster.Start(t, testcluster.Options{TLS: true, ClientCertificates: true})
	content, err := clientfile.Read(filepath.Join(filepath.Dir(c.TokenFile), clientfile.Name))
	check(t, err)
	leader := c.Leader()
	content.Addresses = slices.DeleteFunc(content.Addresses, func(addr string) bool { return addr == leader.Addr })
	content.URLs = slices.DeleteFunc(content.URLs, func(url string) bool { return url == leader.URL })
	if len(content.Addresses) != 2 || len(content.URLs) != 2 {
		t.Fatalf("the followers are %q and %q", content.Addresses, content.URLs)
	}
	env, path := clientFileEnv(t, content)
	oldEnv, _ := clientFileEnv(t, content)

	nested := ticketing(t, env, "run", "outer", "--", c.Program, "run", "inner", "--", "printenv", "TICKETING_KEY")
	if code := nested.Wait(); code != 0 || nested.Stdout() != "inner\n" {
		t.Errorf("nested run: exit code %d, output %q", code, nested.Stdout())
	}

	t.Log("step: the system's CAs don't vouch for a leader outside the file")
	public := content
	public.CA, public.TLS = "", true
	publicEnv, _ := clientFileEnv(t, public)
	testenv.Await(t, "the refusal of the leader", func() bool {
		r := ticketing(t, append(publicEnv, "SSL_CERT_FILE="+c.CAFile), "acquire", "public", "--lease=30s", "--wait", "1s")
		return strings.Contains(r.Log(), leader.Addr+": not in the client file")
	})

	t.Log("step: each library holds a lock")
	var drivers []*libraryDriver
	for _, l := range libraries {
		d := startLibraryDriver(t, l, env)
		d.hold(d.name, scenarioLongLease)
		drivers = append(drivers, d)
	}
	for _, d := range drivers {
		d.held(0)
	}
	t.Log("step: the token is rotated")
	rotated := content
	rotated.Token = rand.Text()
	newEnv, _ := clientFileEnv(t, rotated)
	setTokens(t, c, "app "+content.Token+"\napp.new "+rotated.Token+"\n")
	awaitTokens(t, c, rotated, true)
	replaceClientFile(t, path, rotated)
	setTokens(t, c, "app "+rotated.Token+"\n")
	awaitTokens(t, c, content, false)
	t.Log("step: the locks are released with the new token")
	for _, d := range drivers {
		d.release()
	}
	if r := ticketing(t, oldEnv, "acquire", "old", "--lease=30s"); !strings.Contains(r.Log(), "client.json may be outdated") {
		t.Errorf("the old file: %s", r.Log())
	}
	mustAcquire(t, newEnv, "new")
}

// setTokens replaces the nodes' file of tokens, and starts their reload.
func setTokens(t *testing.T, c *testcluster.Cluster, text string) {
	for _, n := range c.Nodes {
		save(t, n.Dir, "tokens", text)
		n.Signal(syscall.SIGHUP)
	}
}

// awaitTokens waits until every node accepts the file's token, or until every node rejects it.
func awaitTokens(t *testing.T, c *testcluster.Cluster, content clientfile.File, accepted bool) {
	for _, n := range c.Nodes {
		content.Addresses = []string{n.Addr}
		env, _ := clientFileEnv(t, content)
		testenv.Await(t, "the tokens of "+n.ID, func() bool {
			r := ticketing(t, env, "holder", "any")
			return strings.Contains(r.Log(), "may be outdated") != accepted
		})
	}
}

func TestExpiredCertificateInEveryLibrary(t *testing.T) {
	t.Parallel()
	libraries := buildLibraries(t)
	addr, ca := serveExpired(t)
	env, _ := clientFileEnv(t, clientfile.File{Addresses: []string{addr}, URLs: []string{"https://" + addr}, CA: ca})
	for _, l := range libraries {
		d := startLibraryDriver(t, l, env)
		d.hold("any", scenarioLongLease)
		line := d.read()
		if !strings.Contains(line, "expired") || !strings.Contains(line, "ticketing generate renew") {
			t.Errorf("%s printed %q", d.name, line)
		}
	}
}

// serveExpired answers handshakes with an expired certificate. It returns its address, and its CA, which is valid.
func serveExpired(t *testing.T) (addr, caPEM string) {
	caKey, caErr := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	key, keyErr := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	check(t, errors.Join(caErr, keyErr))
	now := time.Now()
	ca := &x509.Certificate{
		Subject: pkix.Name{CommonName: "CA"}, NotBefore: now.AddDate(-1, 0, 0), NotAfter: now.AddDate(1, 0, 0),
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign,
	}
	leaf := &x509.Certificate{
		Subject: pkix.Name{CommonName: "server"}, NotBefore: ca.NotBefore, NotAfter: now.Add(-time.Hour),
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
	}
	caDER, caErr := x509.CreateCertificate(rand.Reader, ca, ca, caKey.Public(), caKey)
	leafDER, leafErr := x509.CreateCertificate(rand.Reader, leaf, ca, key.Public(), caKey)
	check(t, errors.Join(caErr, leafErr))
	config := &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{leafDER}, PrivateKey: key}}}
	addr = accept(t, "127.0.0.1:0", func(conn net.Conn) { io.Copy(io.Discard, tls.Server(conn, config)) })
	return addr, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: caDER}))
}
