//go:build e2e

package node_test

import (
	"context"
	"net"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/internal/testca"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// pythonPackage is the client of another project. It uses the same handshake and, except for one header, the
// same frames. It can find mistakes that our own clients would share.
const pythonPackage = "ticketing==0.3.0"

// python is the interpreter of an environment with pythonPackage.
type python string

func TestAnIndependentClientIsServed(t *testing.T) {
	p := python(filepath.Join(testenv.Venv(t, pythonPackage), "python"))
	t.Run("in memory", p.testInMemory)
	t.Run("tokens and TLS", p.testTokensAndTLS)
	t.Run("durable", p.testDurable)
	t.Run("cluster", func(t *testing.T) {
		c := newTestCluster(t, 3)
		c.startAll()
		p.check(t, append([]string{"--ops", "500"}, c.clients...)...)
	})
}

func (p python) run(t *testing.T, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	out, err := exec.CommandContext(ctx, string(p), args...).CombinedOutput()
	return string(out), err
}

// check runs the checks in python_client.py.
func (p python) check(t *testing.T, args ...string) {
	t.Helper()
	out, err := p.run(t, append([]string{"testdata/python_client.py"}, args...)...)
	if err != nil || !strings.Contains(out, "ok ") {
		t.Errorf("%v: %v\n%s", args, err, out)
	}
}

func (p python) testInMemory(t *testing.T) {
	n, _, _ := start(t, map[string]string{})
	p.check(t, "--ops", "500", n.Addr().String())
}

func (p python) testTokensAndTLS(t *testing.T) {
	const token = "first-secret-of-sixteen"
	dir := t.TempDir()
	ca := testca.New(t)
	ca.Server(t).WriteFiles(t, dir)
	n, _, _ := start(t, map[string]string{
		"client-tokens-file": write(t, dir, "tokens", []byte(token+"\n")),
		"tls-cert":           filepath.Join(dir, "cert.pem"), "tls-key": filepath.Join(dir, "key.pem"),
	})
	addr := n.Addr().String()
	p.check(t, "--ops", "500", "--ca", ca.WriteFile(t, dir), "--token", token, addr)
	p.check(t, "--ca", ca.WriteFile(t, dir), "--bad-token", "--token", "another-secret-of-sixteen", addr)
}

// Clients can reach a durable single server by any name, like one with its locks in memory.
func (p python) testDurable(t *testing.T) {
	n, _, _ := start(t, map[string]string{"data-dir": filepath.Join(t.TempDir(), "locks"), "listen": "[::]:0", "insecure": "true"})
	testenv.Await(t, "the port for clients", func() bool { return n.Addr() != nil })
	_, port, err := net.SplitHostPort(n.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	for _, host := range []string{"localhost", "127.0.0.1", "::1"} { // no brackets for ::1: the client splits the address at the last colon
		if c, err := net.Dial("tcp", net.JoinHostPort(host, port)); err != nil {
			t.Logf("skip %s: %v", host, err)
		} else {
			c.Close()
			p.check(t, "--ops", "200", host+":"+port)
		}
	}
}
