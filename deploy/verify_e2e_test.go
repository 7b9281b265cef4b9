//go:build e2e

package deploy

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/link"
)

// Verify finds each fault, and its advice cures it.
func TestVerifyFindsFaults(t *testing.T) {
	server := []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}
	both := []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}
	names := []string{"a.example.com", "10.0.0.1", "localhost", "127.0.0.1", "::1"}
	other := render(t, specOf("abc"), Options{})
	for _, c := range []struct {
		name, file, want string
		edit             func(e *editedBundle)
	}{
		{"a key that others can read", "nodes/a/tls/node-key.pem", "chmod 600", func(e *editedBundle) {
			if err := os.Chmod(filepath.Join(e.dir, "nodes/a/tls/node-key.pem"), 0o640); err != nil {
				e.t.Fatal(err)
			}
		}},
		{"an added copy of a key", "mine.txt", "chmod 600", func(e *editedBundle) { e.write("mine.txt", e.b.File("nodes/a/tls/node-key.pem")) }},
		{"an invalid manifest", "MANIFEST.json", "invalid character", func(e *editedBundle) { e.write("MANIFEST.json", []byte("what")) }},
		{"a newer manifest", "MANIFEST.json", "format", func(e *editedBundle) { e.replace("MANIFEST.json", `"format": 6`, `"format": 99`) }},
		{"an invalid Spec", "cluster.toml", "invalid name", func(e *editedBundle) { e.replace("cluster.toml", "name = 'orders'", "name = 'Orders!'") }},
		{"an outdated Spec", "cluster.toml", "node c of the bundle is missing", func(e *editedBundle) { e.replace("cluster.toml", "id = 'c'", "id = 'z'") }},
		{"no Spec", "cluster.toml", "has no cluster.toml", func(e *editedBundle) { e.remove("cluster.toml") }},
		{"an invalid configuration", "nodes/b/ticketing.toml", "unknown key", func(e *editedBundle) { e.replace("nodes/b/ticketing.toml", "listen = ':5225'", "listn = ':5225'") }},
		{"a missing tokens file", "nodes/a/ticketing.toml", "no such file", func(e *editedBundle) { e.remove("nodes/a/tokens") }},
		{"the ID of another node", "nodes/a/ticketing.toml", "wrong cluster.node_id", func(e *editedBundle) {
			e.replace("nodes/a/ticketing.toml", "node_id = 'a'", "node_id = 'b'")
			e.write("nodes/a/tls/node.pem", e.b.File("nodes/b/tls/node.pem"))
			e.write("nodes/a/tls/node-key.pem", e.b.File("nodes/b/tls/node-key.pem"))
		}},
		{"different members", "nodes/c/ticketing.toml", "different clusters", func(e *editedBundle) { e.replace("nodes/c/ticketing.toml", "a.example.com:5226", "x.example.com:5226") }},
		{"an unknown client token", "clients/web/token", "unknown token", func(e *editedBundle) { e.write("clients/web/token", []byte("tkc_of-somebody\n")) }},
		{"an unknown admin token", "admins/alice/admin-token", "unknown token", func(e *editedBundle) { e.write("admins/alice/admin-token", []byte("tka_of-somebody\n")) }},
		{"different tokens", "nodes/b/tokens", "differs", func(e *editedBundle) { e.write("nodes/b/tokens", []byte("web tkc_0123456789abcdef\n")) }},
		{"different credentials", "nodes/b/admin-credentials", "differs", func(e *editedBundle) { e.replace("nodes/b/admin-credentials", "viewer", "admin") }},
		{"invalid credentials", "nodes/b/admin-credentials", "role", func(e *editedBundle) { e.replace("nodes/b/admin-credentials", "viewer", "root") }},
		{"an invalid certificate", "nodes/a/tls/server.pem", "no PEM certificate", func(e *editedBundle) { e.write("nodes/a/tls/server.pem", nil) }},
		{"a key of another certificate", "nodes/a/tls/server-key.pem", "doesn't match nodes/a/tls/server.pem", func(e *editedBundle) { e.write("nodes/a/tls/server-key.pem", e.b.File("nodes/b/tls/server-key.pem")) }},
		{"a certificate of another CA", "nodes/a/tls/server.pem", "unknown authority", func(e *editedBundle) {
			e.write("nodes/a/tls/server.pem", other.File("nodes/a/tls/server.pem"))
			e.write("nodes/a/tls/server-key.pem", other.File("nodes/a/tls/server-key.pem"))
		}},
		{"a missing host", "nodes/a/tls/server.pem", "not 10.0.0.1", func(e *editedBundle) {
			e.issue(ServiceCA, "nodes/a/tls/server.pem", "nodes/a/tls/server-key.pem", leaf{"x", []string{"a.example.com", "10.0.0.2"}, "", server}, testTime)
		}},
		{"an expired certificate", "nodes/a/tls/server.pem", "expired on", func(e *editedBundle) {
			e.issue(ServiceCA, "nodes/a/tls/server.pem", "nodes/a/tls/server-key.pem", leaf{"x", names, "", server}, testTime.Add(-2*leafTime))
		}},
		{"a certificate that is not valid yet", "nodes/a/tls/server.pem", "not valid before", func(e *editedBundle) {
			e.issue(ServiceCA, "nodes/a/tls/server.pem", "nodes/a/tls/server-key.pem", leaf{"x", names, "", server}, testTime.Add(48*time.Hour))
		}},
		{"a server certificate for clients", "nodes/a/tls/server.pem", "more key usages than it needs", func(e *editedBundle) {
			e.issue(ServiceCA, "nodes/a/tls/server.pem", "nodes/a/tls/server-key.pem", leaf{"x", names, "", both}, testTime)
		}},
		{"a client with a node's certificate", "nodes/a/tls/node.pem", "was accepted: client web as a node", func(e *editedBundle) {
			e.issue(ClusterCA, "clients/web/client.pem", "clients/web/client-key.pem", leaf{"x", nil, link.NodeURI + "a", both}, testTime)
		}},
		{"a certificate of another node", "nodes/a/tls/node.pem", `must be "ticketing://node/a"`, func(e *editedBundle) {
			e.issue(ClusterCA, "nodes/a/tls/node.pem", "nodes/a/tls/node-key.pem", leaf{"x", nil, link.NodeURI + "z", both}, testTime)
		}},
		{"an operator with a node's certificate", "admins/alice/operator.pem", `must be "ticketing://operator/alice"`, func(e *editedBundle) {
			e.issue(ClusterCA, "admins/alice/operator.pem", "admins/alice/operator-key.pem", leaf{"x", nil, link.NodeURI + "a", both}, testTime)
		}},
		{"a CA that can sign CAs", "ca/cluster-ca.pem", "path length 0", func(e *editedBundle) {
			key, _ := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
			cert, _, err := sign(&x509.Certificate{IsCA: true, BasicConstraintsValid: true, NotBefore: testTime, NotAfter: testTime.Add(caTime)}, &x509.Certificate{}, key, key)
			if err != nil {
				e.t.Fatal(err)
			}
			e.write("ca/cluster-ca.pem", cert)
		}},
		{"a node without a certificate", "nodes/a/tls/node.pem", "missing", func(e *editedBundle) { e.remove("nodes/a/tls/node.pem") }},
		{"no CA", "ca/service-ca.pem", "missing", func(e *editedBundle) { e.remove("ca/service-ca.pem") }},
		{"clients accepted without a certificate", "nodes/a/tls/server.pem", "was accepted: client without a certificate", func(e *editedBundle) {
			// The Spec requires client certificates, but the configuration doesn't.
			e.replace("nodes/a/ticketing.toml", "client_ca = 'tls/client-ca.pem'\n", "")
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := specOf("abc", TargetSystemd)
			s.ClientTLS.ClientCertificates = true
			e := &editedBundle{t: t, b: render(t, s, Options{})}
			e.dir = writeBundle(t, e.b)
			c.edit(e)
			r := verify(t, e.dir, testTime)
			found := slices.ContainsFunc(r.Faults, func(f Fault) bool { return f.Field == c.file && strings.Contains(f.Text, c.want) })
			if !found {
				t.Errorf("missing fault %q of %s, got\n%v", c.want, c.file, r.Faults)
			}
			e.follow(r)
			if left := verify(t, e.dir, testTime).Faults; left != nil {
				t.Errorf("after the advice %q:\n%v", r.Advice, left)
			}
		})
	}
}
