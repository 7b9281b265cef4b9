package servecmd

import (
	"bufio"
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"net"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

func TestTokensIncreaseAcrossARestart(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	before := clitest.AcquireToken(t, s.Env(), "k")
	s.Kill()
	s.StartAndWait()
	if after := clitest.AcquireToken(t, s.Env(), "k"); clitest.Number(t, after) <= clitest.Number(t, before) {
		t.Errorf("got token %s after %s", after, before)
	}
}

func TestServerLogsThatLocksAreLostOnRestart(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	s.AwaitLog("lost on restart")
}

func TestPortInUse(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	r := clitest.Run(t, nil, "serve", "--listen", s.Addr, "--admin-listen", "127.0.0.1:0")
	if r.Code != exitcode.Error || !strings.Contains(r.Stderr, s.Addr) || !strings.Contains(r.Stderr, "already listens") {
		t.Errorf("got %v", r)
	}
}

func TestTermAndIntDrainTheServer(t *testing.T) {
	t.Parallel()
	for _, sig := range []syscall.Signal{syscall.SIGTERM, syscall.SIGINT} {
		t.Run(sig.String(), func(t *testing.T) {
			s := clitest.StartServer(t)
			clitest.AcquireToken(t, s.Env(), "k")
			waiter := openSession(t, s.Addr)
			waiter.send(wire.Request{Op: wire.OpAcquire, Wait: 100, Lease: 30, Owner: 7, Key: "k"})
			waiter.send(wire.Request{Op: wire.OpRelease, Key: "k"})
			if r := waiter.reply(); r.Op != wire.OpNotCurrent {
				t.Fatalf("probe after the acquire: got reply %c, want %c", r.Op, wire.OpNotCurrent)
			}
			s.Signal(sig)
			if r := waiter.reply(); r.Op != wire.OpBusy || r.Owner != 7 {
				t.Errorf("waiter: got reply %c for owner %d, want %c for owner 7", r.Op, r.Owner, wire.OpBusy)
			}
			if code := s.Wait(); code != exitcode.OK {
				t.Errorf("exit code %d, want %d", code, exitcode.OK)
			}
			s.AwaitLog(`"msg":"stopped"`)
		})
	}
}

// A client that reads no replies delays the shutdown. A second signal ends it at once.
func TestSecondSignalStopsTheServerAtOnce(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	blockConnection(t, s.Addr)
	s.Signal(syscall.SIGTERM)
	s.AwaitLog(`"msg":"stopping"`)
	s.Signal(syscall.SIGINT)
	if code := s.Wait(); code != exitcode.Error {
		t.Errorf("exit code %d, want %d", code, exitcode.Error)
	}
	s.AwaitLog("shutdown interrupted by a second signal")
}

// blockConnection sends requests and reads no replies until the buffers in both directions are full.
func blockConnection(t *testing.T, addr string) {
	t.Helper()
	conn := openSession(t, addr).conn
	probe := wire.Request{Op: wire.OpRelease, Key: strings.Repeat("k", wire.MaxKey)}.Append(nil)
	batch := bytes.Repeat(probe, 1000)
	const blocked = 3 * time.Second // longer than a stall
	for err := error(nil); err == nil; {
		conn.SetWriteDeadline(time.Now().Add(blocked)) // for each write, because filling the buffers may take long
		_, err = conn.Write(batch)
	}
}

// session is a connection that speaks the protocol directly, for requests that no command sends.
type session struct {
	t    *testing.T
	conn net.Conn
	in   *bufio.Reader
	dec  wire.ReplyDecoder
}

// openSession connects with the empty client token.
func openSession(t *testing.T, addr string) *session {
	t.Helper()
	conn, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	conn.SetReadDeadline(time.Now().Add(testenv.Patience))
	s := &session{t: t, conn: conn, in: bufio.NewReader(conn)}
	challenge, err := s.in.ReadBytes('\n')
	if err != nil {
		t.Fatal(err)
	}
	nonce, err := wire.ParseChallenge(bytes.TrimSuffix(challenge, []byte("\n")))
	if err != nil {
		t.Fatal(err)
	}
	digest := wire.Digest(nil, nonce)
	if _, err := conn.Write(append(digest[:], '\n')); err != nil {
		t.Fatal(err)
	}
	if r := s.reply(); r.Op != wire.OpEmpty {
		t.Fatalf("ready frame: got %c, want an empty one", r.Op)
	}
	return s
}

func (s *session) send(r wire.Request) {
	s.t.Helper()
	if _, err := s.conn.Write(r.Append(nil)); err != nil {
		s.t.Fatal(err)
	}
}

func (s *session) reply() wire.Reply {
	s.t.Helper()
	for {
		if r, ok := s.dec.Next(); ok {
			return r
		}
		b, err := s.in.ReadByte()
		if err != nil {
			s.t.Fatal(err)
		}
		s.dec.Feed([]byte{b})
	}
}

func TestHangupReloadsClientTokens(t *testing.T) {
	t.Parallel()
	const first, second = "the-first-token-of-all", "the-second-token-of-all"
	file := clitest.WriteFile(t, "tokens", first+"\n")
	s := clitest.StartServer(t, "--client-tokens-file", file)
	with := func(token string) int {
		return clitest.Run(t, s.Env("TICKETING_TOKEN="+token), "acquire", "k-"+token, "--lease=30s", "--wait", "0s").Code
	}
	if code := with(first); code != exitcode.OK {
		t.Fatalf("valid token: exit code %d", code)
	}
	if code := with(second); code != exitcode.Error {
		t.Errorf("unknown token: exit code %d, want %d", code, exitcode.Error)
	}
	rewrite := func(content, awaited string) {
		if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		s.Signal(syscall.SIGHUP)
		s.AwaitLog(awaited)
	}
	rewrite(second+"\n", "configuration reloaded")
	if code := with(second); code != exitcode.OK {
		t.Errorf("new token after a reload: exit code %d, want %d", code, exitcode.OK)
	}
	rewrite("a line that is no token at all\n", "the previous configuration stays in effect")
	if code := with(second); code != exitcode.Timeout { // the key is still held, so the token was accepted
		t.Errorf("token after a reload with an invalid file: exit code %d", code)
	}
	if strings.Contains(s.Log(), first) || strings.Contains(s.Log(), second) {
		t.Error("the log contains a token")
	}
}

func TestTLS(t *testing.T) {
	t.Parallel()
	cert, key := selfSigned(t)
	s := clitest.StartServer(t, "--tls-cert", cert, "--tls-key", key)
	for _, c := range []struct {
		name string
		args []string
		want int
	}{
		{"its CA", []string{"--ca", cert}, exitcode.OK},
		{"no verification", []string{"--insecure-skip-verify"}, exitcode.OK},
		{"only the system's CAs", []string{"--tls"}, exitcode.Error},
		{"plain TCP to a TLS server", nil, exitcode.Error},
	} {
		t.Run(c.name, func(t *testing.T) {
			wait := "1s" // which a failure may use up
			if c.want == exitcode.OK {
				wait = testenv.Patience.String()
			}
			args := append([]string{"acquire", strings.ReplaceAll(c.name, " ", "-"), "--lease=30s", "--wait", wait}, c.args...)
			if r := clitest.Run(t, s.Env(), args...); r.Code != c.want {
				t.Errorf("exit code %d, want %d: %v", r.Code, c.want, r)
			}
		})
	}
}

// selfSigned creates a certificate for 127.0.0.1 and returns the paths of the certificate and its key.
func selfSigned(t *testing.T) (cert, key string) {
	t.Helper()
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{
		SerialNumber:          big.NewInt(1),
		Subject:               pkix.Name{CommonName: "test"},
		NotBefore:             time.Now().Add(-time.Hour),
		NotAfter:              time.Now().Add(time.Hour),
		IPAddresses:           []net.IP{net.IPv4(127, 0, 0, 1)},
		IsCA:                  true,
		BasicConstraintsValid: true,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, private.Public(), private)
	if err != nil {
		t.Fatal(err)
	}
	pkcs8, err := x509.MarshalPKCS8PrivateKey(private)
	if err != nil {
		t.Fatal(err)
	}
	cert = clitest.WriteFile(t, "cert.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})))
	key = clitest.WriteFile(t, "key.pem", string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: pkcs8})))
	return cert, key
}
