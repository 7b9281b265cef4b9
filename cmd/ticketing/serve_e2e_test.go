package main

import (
	"bufio"
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"encoding/pem"
	"math/big"
	"net"
	"os"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/signals"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

func TestAcquireAndRelease(t *testing.T) {
	t.Parallel()
	s := startServer(t)
	token := acquireToken(t, s.env(), "order-42")
	if r := ticketing(t, s.env(), "acquire", "order-42", "--wait", "0s"); r.code != exitTimeout || r.stdout != "" {
		t.Errorf("acquire of a held key: %v", r)
	}
	if r := ticketing(t, s.env(), "release", "order-42", token); r.code != exitOK || r.stdout != "released \"order-42\"\n" {
		t.Errorf("release: %v", r)
	}
	if r := ticketing(t, s.env(), "release", "order-42", token); r.code != exitNotCurrent {
		t.Errorf("second release: %v", r)
	}
	again := acquireToken(t, s.env(), "order-42")
	if number(t, again) <= number(t, token) {
		t.Errorf("got token %s after %s", again, token)
	}
}

func TestJSONOfAcquireAndRelease(t *testing.T) {
	t.Parallel()
	s := startServer(t)
	r := ticketing(t, s.env(), "acquire", "order-42", "--lease", "29500ms", "--json")
	var grant struct {
		Key, Token, Owner, Domain string
		Lease, Remaining          float64
	}
	if err := json.Unmarshal([]byte(r.stdout), &grant); err != nil || r.code != exitOK {
		t.Fatalf("%v: %v", err, r)
	}
	if grant.Key != "order-42" || number(t, grant.Token) == 0 || number(t, grant.Owner) == 0 || grant.Domain != "single process" ||
		grant.Lease != 30 || grant.Remaining <= 0 || grant.Remaining > 30 {
		t.Errorf("got %+v", grant)
	}
	r = ticketing(t, s.env(), "release", "order-42", grant.Token, "--json")
	if want := `{"key":"order-42","token":"` + grant.Token + `","released":true}` + "\n"; r.code != exitOK || r.stdout != want {
		t.Errorf("got %v, want %s", r, want)
	}
}

// Without its token, the caller could not release the lock.
func TestAcquireReleasesTheLockIfItCannotPrintTheToken(t *testing.T) {
	t.Parallel()
	s := startServer(t)
	var stderr bytes.Buffer
	code := run(t.Context(), []string{"acquire", "k"}, nil, brokenWriter{}, &stderr, s.env())
	if code != exitError || !strings.Contains(stderr.String(), "was released") {
		t.Errorf("exit code %d: %s", code, stderr.String())
	}
	acquireToken(t, s.env(), "k", "--wait", "0s")
}

type brokenWriter struct{}

func (brokenWriter) Write([]byte) (int, error) { return 0, syscall.EPIPE }

func TestNoServer(t *testing.T) {
	t.Parallel()
	env := address(testenv.FreeAddr(t)).env()
	if r := ticketing(t, env, "acquire", "k", "--wait", "1s"); r.code != exitError {
		t.Errorf("acquire: %v", r)
	}
	if r := ticketing(t, env, "run", "k", "--wait", "1s", "--", "true"); r.code != runUnavailable {
		t.Errorf("run: %v", r)
	}
}

func TestTokensIncreaseAcrossARestart(t *testing.T) {
	t.Parallel()
	s := startServer(t)
	before := acquireToken(t, s.env(), "k")
	s.Kill()
	s.start()
	if after := acquireToken(t, s.env(), "k"); number(t, after) <= number(t, before) {
		t.Errorf("got token %s after %s", after, before)
	}
}

func TestServerLogsThatLocksAreLostOnRestart(t *testing.T) {
	t.Parallel()
	s := startServer(t)
	s.AwaitLog("lost on restart")
}

func TestPortInUse(t *testing.T) {
	t.Parallel()
	s := startServer(t)
	r := ticketing(t, nil, "serve", "--listen", s.Addr, "--admin-listen", "127.0.0.1:0")
	if r.code != exitError || !strings.Contains(r.stderr, s.Addr) || !strings.Contains(r.stderr, "already listens") {
		t.Errorf("got %v", r)
	}
}

func TestTermAndIntDrainTheServer(t *testing.T) {
	t.Parallel()
	for _, sig := range []syscall.Signal{syscall.SIGTERM, syscall.SIGINT} {
		t.Run(sig.String(), func(t *testing.T) {
			s := startServer(t)
			acquireToken(t, s.env(), "k")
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
			if code := s.Wait(); code != exitOK {
				t.Errorf("exit code %d, want %d", code, exitOK)
			}
			s.AwaitLog(`"msg":"stopped"`)
		})
	}
}

// A client that reads no replies delays the shutdown. A second signal ends it at once.
func TestSecondSignalStopsTheServerAtOnce(t *testing.T) {
	t.Parallel()
	s := startServer(t)
	blockConnection(t, s.Addr)
	s.Signal(syscall.SIGTERM)
	s.AwaitLog(`"msg":"stopping"`)
	s.Signal(syscall.SIGINT)
	if code := s.Wait(); code != exitError {
		t.Errorf("exit code %d, want %d", code, exitError)
	}
	s.AwaitLog("shutdown interrupted by a second signal")
}

// timeout(1) signals its child and then the child's process group. The server must count this as one
// signal, but not if the second signal comes more than signals.SameSignal later.
func TestRepeatedSignalCountsOnce(t *testing.T) {
	s := startServer(t)
	blockConnection(t, s.Addr)
	s.Signal(syscall.SIGTERM)
	s.AwaitLog(`"msg":"stopping"`)
	s.Signal(syscall.SIGTERM)
	time.Sleep(2 * signals.SameSignal)
	if strings.Contains(s.Log(), "second signal") {
		t.Error("the repeated signal counted as a second one")
	}
	s.Signal(syscall.SIGTERM)
	if code := s.Wait(); code != exitError {
		t.Errorf("exit code %d, want %d", code, exitError)
	}
}

// blockConnection sends requests and reads no replies until the buffers in both directions are full.
func blockConnection(t *testing.T, addr string) {
	t.Helper()
	conn := openSession(t, addr).conn
	probe := wire.Request{Op: wire.OpRelease, Key: strings.Repeat("k", wire.MaxKey)}.Append(nil)
	batch := bytes.Repeat(probe, 1000)
	for err := error(nil); err == nil; {
		conn.SetWriteDeadline(time.Now().Add(time.Second)) // for each write, because filling the buffers may take long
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
	file := writeFile(t, "tokens", first+"\n")
	s := startServer(t, "--client-tokens-file", file)
	with := func(token string) int {
		return ticketing(t, s.env("TICKETING_TOKEN="+token), "acquire", "k-"+token, "--wait", "2s").code
	}
	if code := with(first); code != exitOK {
		t.Fatalf("valid token: exit code %d", code)
	}
	if code := with(second); code != exitError {
		t.Errorf("unknown token: exit code %d, want %d", code, exitError)
	}
	rewrite := func(content, awaited string) {
		if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		s.Signal(syscall.SIGHUP)
		s.AwaitLog(awaited)
	}
	rewrite(second+"\n", "configuration reloaded")
	if code := with(second); code != exitOK {
		t.Errorf("new token after a reload: exit code %d, want %d", code, exitOK)
	}
	rewrite("a line that is no token at all\n", "the previous configuration stays in effect")
	if code := with(second); code != exitTimeout { // the key is still held, so the token was accepted
		t.Errorf("token after a reload with an invalid file: exit code %d", code)
	}
	if strings.Contains(s.Log(), first) || strings.Contains(s.Log(), second) {
		t.Error("the log contains a token")
	}
}

func TestTLS(t *testing.T) {
	t.Parallel()
	cert, key := selfSigned(t)
	s := startServer(t, "--tls-cert", cert, "--tls-key", key)
	for _, c := range []struct {
		name string
		args []string
		want int
	}{
		{"its CA", []string{"--ca", cert}, exitOK},
		{"no verification", []string{"--insecure-skip-verify"}, exitOK},
		{"only the system's CAs", []string{"--tls"}, exitError},
		{"plain TCP to a TLS server", nil, exitError},
	} {
		t.Run(c.name, func(t *testing.T) {
			args := append([]string{"acquire", strings.ReplaceAll(c.name, " ", "-"), "--wait", "1s"}, c.args...)
			if r := ticketing(t, s.env(), args...); r.code != c.want {
				t.Errorf("exit code %d, want %d: %v", r.code, c.want, r)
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
	cert = writeFile(t, "cert.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})))
	key = writeFile(t, "key.pem", string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: pkcs8})))
	return cert, key
}

func number(t *testing.T, s string) uint64 {
	t.Helper()
	n, err := strconv.ParseUint(s, 10, 64)
	if err != nil {
		t.Fatal(err)
	}
	return n
}
