package client

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/clientlib/clienthook"
)

// These tests cover the arguments of all calls.

func TestNewFailsOnlyForInvalidConfiguration(t *testing.T) {
	dir := t.TempDir()
	file := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	noPEM := file("no.pem", "hello")
	missing := filepath.Join(dir, "missing")
	tests := []struct {
		name string
		cfg  Config
		says string
	}{
		{"no address", Config{}, "no address"},
		{"an empty address", Config{Addrs: []string{""}}, "must not be empty"},
		{"a space in an address", Config{Addrs: []string{"a b:1"}}, "space"},
		{"no host", Config{Addrs: []string{":5225"}}, "missing host"},
		{"a port that is not a number", Config{Addrs: []string{"a:http"}}, `"http"`},
		{"port 0", Config{Addrs: []string{"a:0"}}, "1 to 65535"},
		{"port 65536", Config{Addrs: []string{"a:65536"}}, "1 to 65535"},
		{"a duplicate address", Config{Addrs: []string{"a", "a:5225"}}, "duplicate address"},
		{"too many addresses", Config{Addrs: manyAddrs(maxNodes + 1)}, "the maximum is 32"},
		{"too few pending", Config{Addrs: []string{"a"}, MaxPending: -1}, "MaxPending"},
		{"too many pending", Config{Addrs: []string{"a"}, MaxPending: 16385}, "1 to 16384"},
		{"a name with a line break", Config{Addrs: []string{"a"}, Name: "a\nb"}, "Name must be"},
		{"a name that is too long", Config{Addrs: []string{"a"}, Name: strings.Repeat("n", 129)}, "Name must be"},
		{"two tokens", Config{Addrs: []string{"a"}, Token: "x", TokenFile: noPEM}, "only one of Token"},
		{"a missing token file", Config{Addrs: []string{"a"}, TokenFile: missing}, "no such file"},
		{"a missing CA file", Config{Addrs: []string{"a"}, TLS: TLS{Mode: TLSCA, CAFile: missing}}, "no such file"},
		{"a CA file without a certificate", Config{Addrs: []string{"a"}, TLS: TLS{Mode: TLSCA, CAFile: noPEM}}, "no PEM certificate"},
		{"no CA", Config{Addrs: []string{"a"}, TLS: TLS{Mode: TLSCA}}, "requires CAFile"},
		{"a CA without its mode", Config{Addrs: []string{"a"}, TLS: TLS{CAFile: noPEM}}, "require mode TLSCA"},
		{"two CAs", Config{Addrs: []string{"a"}, TLS: TLS{Mode: TLSCA, CAFile: noPEM, CAFunc: func() ([]byte, error) { return nil, nil }}}, "only one of CAFile"},
		{"an unknown mode", Config{Addrs: []string{"a"}, TLS: TLS{Mode: 9}}, "mode 9"},
		{"half a client certificate", Config{Addrs: []string{"a"}, TLS: TLS{Mode: TLSSystem, CertFile: noPEM}}, "must be set together"},
		{"a bad client certificate", Config{Addrs: []string{"a"}, TLS: TLS{Mode: TLSSystem, CertFile: noPEM, KeyFile: noPEM}}, "client certificate"},
		{"a certificate without TLS", Config{Addrs: []string{"a"}, TLS: TLS{CertFile: noPEM, KeyFile: noPEM}}, "TLS is off"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			_, err := New(test.cfg)
			if !errors.Is(err, ErrConfig) {
				t.Fatalf("error: got %v, want ErrConfig", err)
			}
			wantText(t, err, test.says)
		})
	}
	if _, err := New(Config{Addrs: slices.Repeat([]string{"a"}, 70000)}); err == nil || len(err.Error()) > 4096 {
		t.Errorf("70,000 equal addresses: got an error of %d bytes", len(fmt.Sprint(err)))
	}
	// Other problems don't make New fail.
	synctest.Test(t, func(t *testing.T) {
		b, err := New(Config{Addrs: []string{"nowhere"}, Dial: (&lab{}).dial, TokenFunc: func() ([]byte, error) { return nil, errors.New("no token") }})
		if err != nil {
			t.Fatal(err)
		}
		b.Close()
	})
}

func manyAddrs(n int) (addrs []string) {
	for i := range n {
		addrs = append(addrs, fmt.Sprintf("node-%d", i))
	}
	return addrs
}

func TestNewReportsAllConfigurationErrors(t *testing.T) {
	_, err := New(Config{Addrs: []string{":1", "a:x"}, MaxPending: -1, Name: "\n", TLS: TLS{Mode: TLSCA}})
	wantText(t, err, `":1"`, `"a:x"`, "MaxPending", "Name", "CAFile")
}

func TestParseAddressKeepsSpellingAndAddsDefaultPort(t *testing.T) {
	for addr, want := range map[string]string{
		"a":              "a:5225",
		"A.example.com":  "A.example.com:5225",
		"a:7":            "a:7",
		"10.0.0.1":       "10.0.0.1:5225",
		"::1":            "[::1]:5225",
		"[::1]":          "[::1]:5225",
		"[::1]:99":       "[::1]:99",
		"fe80::1%eth0":   "[fe80::1%eth0]:5225",
		"host.local.:80": "host.local.:80",
	} {
		if got, err := parseAddress(addr); got != want || err != nil {
			t.Errorf("%q: got %q, %v; want %q", addr, got, err, want)
		}
	}
}

func FuzzParseAddress(f *testing.F) {
	for _, addr := range []string{"", "a", "a:1", "::1", "[::1]:1", ":1", "a:0", "a b:1", "é:1", "a:1:2", "[a]:1", "[::1", "\xff:1"} {
		f.Add(addr)
	}
	f.Fuzz(func(t *testing.T, addr string) {
		full, err := parseAddress(addr)
		if err != nil {
			return
		}
		if len(full) > wire.MaxAddr || strings.ContainsAny(full, " \n\r\t") {
			t.Fatalf("%q: got %q, which does not fit into an L frame", addr, full)
		}
		again, err := parseAddress(full)
		if err != nil || again != full {
			t.Fatalf("%q: got %q, and from that %q, %v", addr, full, again, err)
		}
	})
}

func TestInvalidArgumentsAreRejectedBeforeSending(t *testing.T) {
	s := time.Second
	tests := []struct {
		name                 string
		key                  string
		wait, lease, minWork time.Duration
		want                 string
	}{
		{"a negative wait", "k", -1, s, 0, "unsupported duration"},
		{"a wait above 255 s", "k", 255*s + 1, s, 0, "unsupported duration"},
		{"the longest duration as wait", "k", 1<<63 - 1, s, 0, "unsupported duration"},
		{"a lease of 0", "k", s, 0, 0, "unsupported duration"},
		{"a negative lease", "k", s, -s, 0, "unsupported duration"},
		{"a lease above 250 s", "k", s, 250*s + 1, 0, "unsupported duration"},
		{"a negative minWork", "k", s, s, -1, "unsupported duration"},
		{"minWork above 250 s", "k", s, 250 * s, 250*s + 1, "unsupported duration"},
		{"minWork above the lease", "k", s, 5 * s, 6 * s, "insufficient lease"},
		{"minWork above the lease after rounding", "k", s, 5 * s, 5*s + 1, "insufficient lease"},
		{"an empty key", "", s, s, 0, "invalid key"},
		{"a key of 129 bytes", strings.Repeat("k", 129), s, s, 0, "invalid key"},
		{"a space", "a b", s, s, 0, "invalid key"},
		{"a newline", "a\nb", s, s, 0, "invalid key"},
		{"a carriage return", "a\rb", s, s, 0, "invalid key"},
		{"invalid UTF-8", "a\xffb", s, s, 0, "invalid key"},
	}
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		for _, test := range tests {
			_, err := b.Acquire(l.Context(), test.key, test.wait, test.lease, test.minWork)
			if got := kindsOf(err); fmt.Sprint(got) != "["+test.want+"]" {
				l.Errorf("%s: got %v (%v), want %s", test.name, got, err, test.want)
			}
			if test.want == "invalid key" {
				wantKinds(l, b.Release(l.Context(), test.key, 7), "invalid key")
			}
		}
		p.wantNoRequests()
		p.wantNoRequests()
	})
}

func TestDurationsAreRoundedUpToSeconds(t *testing.T) {
	s, ms := time.Second, time.Millisecond
	tests := []struct {
		wait, lease, minWork time.Duration
		wantWait, wantLease  uint8
	}{
		{1, 1, 0, 1, 1},
		{s, s, s, 1, 1},
		{s + 1, 2*s - 1, 0, 2, 2},
		{1500 * ms, 2500 * ms, 2600 * ms, 2, 3}, // minWork is rounded up too
		{255 * s, 250 * s, 250 * s, 255, 250},
		{254*s + ms, 249*s + ms, 0, 255, 250},
	}
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		for _, test := range tests {
			a := l.acquireFor(b, "k\t\x01é", test.wait, test.lease, test.minWork)
			if r := p.acquire("k\t\x01é"); r.Wait != test.wantWait || r.Lease != test.wantLease {
				l.Errorf("wait %s, lease %s: sent as %d and %d", test.wait, test.lease, r.Wait, r.Lease)
			}
			a.wantPending()
		}
	})
}

func TestWaitReadyReturnsWhenSessionServes(t *testing.T) {
	inLab(t, func(l *lab) {
		n := l.node(testAddr)
		b := l.broker()
		ready := l.begin(func(ctx context.Context, a *attempt) { a.err = b.WaitReady(ctx) })
		p := n.accept()
		l.sleep(time.Second)
		p.challenge("")
		ready.wantPending()
		p.send(singleReady)
		wantKinds(l, ready.join().err)
		wantKinds(l, b.WaitReady(l.Context()))
	})
}

func TestWaitReadySaysWhyNoSessionServes(t *testing.T) {
	tests := []struct {
		name string
		node func(n *fakeNode)
		want string
	}{
		{"refused connection", func(n *fakeNode) { n.refuse = true }, "connection refused"},
		{"hanging dial", func(n *fakeNode) { n.hang = true }, ": connecting"},
		{"not the leader", func(n *fakeNode) { n.auto = grantEverything(leaderIs("elsewhere:1")) }, "not the leader"},
		{"no leader known", func(n *fakeNode) {
			n.auto = func(p *peer) {
				p.challengeAny()
				p.send(wire.Reply{Op: wire.OpError, Text: "no_leader"})
				p.c.Close()
			}
		}, "no_leader"},
		{"closes the connection", func(n *fakeNode) { n.auto = func(p *peer) { p.c.Close() } }, "EOF"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			inLab(t, func(l *lab) {
				test.node(l.node(testAddr))
				b := l.broker()
				ctx, cancel := context.WithTimeout(l.Context(), 1500*time.Millisecond)
				defer cancel()
				err := b.WaitReady(ctx)
				wantKinds(l, err, "not connected", "context deadline")
				wantText(l, err, testAddr, test.want, "1.5s")
			})
		})
	}
}

// After the connection is open, the error must say what the server has not sent. This hints at the
// fault in the server or the configuration.
func TestErrorsSayWhatConnectedServerDidNotSend(t *testing.T) {
	silent := func(*peer) {}
	plain := func(p *peer) { p.challengeAny() }
	hangsUp := func(p *peer) { p.c.Close() }
	timesOut := func(p *peer) { time.AfterFunc(9*time.Second, func() { p.c.Close() }) }
	tests := []struct {
		name   string
		tls    TLSMode
		server func(*peer)
		want   []string
	}{
		{"a TLS server, dialed without TLS", TLSOff, silent, []string{"no challenge received", "the server may require TLS"}},
		{"an HTTP server", TLSOff, timesOut, []string{"no challenge received", "an HTTP port"}},
		{"a server that closes the connection", TLSOff, hangsUp, []string{"closed the connection before its challenge", "it may require TLS"}},
		{"a silent server, dialed with TLS", TLSInsecureSkipVerify, silent, []string{"no answer to the TLS handshake"}},
		{"a node that knows no leader", TLSOff, plain, []string{"the server is not ready"}},
	}
	for _, test := range tests {
		for _, wait := range []time.Duration{time.Second, 15 * time.Second, 65 * time.Second} { // during the handshake, after its timeout, after the timeout of the ready frame
			t.Run(fmt.Sprint(test.name, wait), func(t *testing.T) {
				inLab(t, func(l *lab) {
					l.node(testAddr).auto = test.server
					b := l.broker(func(c *Config) { c.TLS.Mode = test.tls })
					ready := l.begin(func(ctx context.Context, a *attempt) {
						ctx, cancel := context.WithTimeout(ctx, wait-time.Millisecond) // not at the instant of a new dial
						defer cancel()
						a.err = b.WaitReady(ctx)
					})
					a := l.acquire(b, "k", wait)
					a.wantError("timeout", "not connected")
					wantText(l, a.err, append(test.want, testAddr)...)
					ready.wantError("not connected", "context deadline")
					wantText(l, ready.err, append(test.want, testAddr)...)
					if strings.Contains(fmt.Sprint(a.err, ready.err), "connecting") {
						l.Fatalf("errors %q, %q", a.err, ready.err)
					}
				})
			})
		}
	}
}

// Without its own CAs, a connection would trust all CAs of the system.
func TestACAThatHasBecomeUnreadableFailsTheConnection(t *testing.T) {
	settings := TLS{Mode: TLSCA, CAFile: filepath.Join(t.TempDir(), "deleted.pem")}
	if _, err := settings.config(testAddr, func([]byte) {}); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("got %v, want the error of reading the file", err)
	}
}

func TestWaitReadyOfAClosedBroker(t *testing.T) {
	inLab(t, func(l *lab) {
		b := l.broker()
		ready := l.begin(func(ctx context.Context, a *attempt) { a.err = b.WaitReady(ctx) })
		b.Close()
		ready.wantError("closed")
		wantKinds(l, b.WaitReady(l.Context()), "closed")
	})
}

func TestTokenIsReadForEachConnection(t *testing.T) {
	path := filepath.Join(t.TempDir(), "token")
	write := func(token string) { os.WriteFile(path, []byte(token), 0o600) }
	calls := 0
	sources := map[string]func(c *Config){
		"file": func(c *Config) { c.TokenFile = path },
		"function": func(c *Config) {
			c.TokenFunc = func() ([]byte, error) {
				calls++
				token, err := os.ReadFile(path)
				return []byte(strings.TrimSpace(string(token))), err
			}
		},
	}
	for name, source := range sources {
		t.Run(name, func(t *testing.T) {
			inLab(t, func(l *lab) {
				write("first\n")
				n := l.node(testAddr)
				l.broker(source)
				p := n.accept()
				p.challenge("first")
				write("second\r\n")
				p.c.Close()
				n.accept().challenge("second")
			})
		})
	}
	inLab(t, func(l *lab) {
		n := l.node(testAddr)
		l.broker(func(c *Config) { c.Token = "123" })
		n.accept().challenge("123")
	})
}

func TestWaitReadyReportsUnreadableToken(t *testing.T) {
	inLab(t, func(l *lab) {
		n := l.node(testAddr)
		n.auto = grantEverything(singleReady)
		b := l.broker(func(c *Config) { c.TokenFunc = func() ([]byte, error) { return nil, errors.New("vault sealed") } })
		ctx, cancel := context.WithTimeout(l.Context(), time.Second)
		defer cancel()
		wantText(l, b.WaitReady(ctx), "vault sealed")
	})
}

func TestAUsableServiceNameReplacesTheProgramInTheDefaultName(t *testing.T) {
	var examples []struct{ Value, Program string }
	data, err := os.ReadFile("../clients/testdata/service-names.json")
	if err == nil {
		err = json.Unmarshal(data, &examples)
	}
	if err != nil {
		t.Fatal(err)
	}
	var library, command Config
	clienthook.SetCommand(&command)
	own := filepath.Base(os.Args[0])
	for _, e := range examples {
		t.Setenv("OTEL_SERVICE_NAME", e.Value)
		if library.program() != cmp.Or(e.Program, own) || command.program() != own {
			t.Errorf("%q: got %q, and %q in a command", e.Value, library.program(), command.program())
		}
	}
}
