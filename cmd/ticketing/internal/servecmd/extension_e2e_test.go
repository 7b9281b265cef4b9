package servecmd

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	otlp "go.opentelemetry.io/proto/otlp/collector/trace/v1"
	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/protobuf/proto"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// openExtended opens a session with the extension.
func openExtended(t *testing.T, addr, name string) *session {
	t.Helper()
	s := openSession(t, addr)
	s.dec.Extend()
	s.send(wire.Request{Op: wire.OpIdentify, Key: wire.Hello})
	s.send(wire.Request{Op: wire.OpIdentify, Key: name})
	s.expect(wire.OpState)
	return s
}

// expect returns the token of the next reply, which must be of this kind.
func (s *session) expect(op wire.Op) uint64 {
	s.t.Helper()
	r := s.reply()
	for r.Op == wire.OpEmpty {
		r = s.reply()
	}
	if r.Op != op {
		s.t.Fatalf("got %c %+v, want %c", r.Op, r.Ext, op)
	}
	return r.Token
}

// receiveSpans starts an OTLP receiver, and returns its URL. The function returns the server spans so far.
func receiveSpans(t *testing.T) (url string, received func() []*tracepb.Span) {
	var mu sync.Mutex
	var all []*tracepb.Span
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var request otlp.ExportTraceServiceRequest
		if body, err := io.ReadAll(r.Body); err != nil || proto.Unmarshal(body, &request) != nil {
			t.Errorf("invalid export: %v", err)
		}
		mu.Lock()
		defer mu.Unlock()
		for _, resource := range request.GetResourceSpans() {
			for _, span := range resource.GetScopeSpans()[0].GetSpans() {
				if span.GetKind() == tracepb.Span_SPAN_KIND_SERVER {
					all = append(all, span)
				}
			}
		}
	}))
	t.Cleanup(receiver.Close)
	return receiver.URL, func() []*tracepb.Span {
		mu.Lock()
		defer mu.Unlock()
		return all
	}
}

func TestEverySampledWaitShowsItsCause(t *testing.T) {
	t.Parallel()
	const waits = 50
	url, received := receiveSpans(t)
	s := clitest.StartServerWith(t, []string{"OTEL_EXPORTER_OTLP_ENDPOINT=" + url}, "--trace-slow-threshold", "1m")
	caller := func(job int) wire.Trace { return wire.Trace{0: byte(job), 1: 1, 16: byte(job), 17: 2, 24: 1} }
	var jobs []*session
	for i := range waits + 1 {
		c := openExtended(t, s.Addr, fmt.Sprint("job-", i))
		c.send(wire.Request{Op: wire.OpAcquire, Key: "k", Ext: &wire.Fields{Lease: testenv.Patience, Wait: testenv.Patience, Claim: wire.Claim{1, byte(i)}, Attempt: 1, Trace: caller(i)}})
		if jobs = append(jobs, c); i > 0 {
			c.expect(wire.OpQueued)
		} else if _, err := c.in.Peek(1); err != nil { // its grant has arrived
			t.Fatal(err)
		}
	}
	for i, c := range jobs {
		c.send(wire.Request{Op: wire.OpRelease, Key: "k", Token: c.expect(wire.OpAcquire), Ext: &wire.Fields{Trace: caller(i)}})
		c.expect(wire.OpRelease)
		c.conn.Close()
	}
	s.Stop()
	spans := map[string]*tracepb.Span{}
	for _, span := range received() {
		job := int(span.GetTraceId()[0])
		if c := caller(job); bytes.Equal(span.GetTraceId(), c[:16]) && bytes.Equal(span.GetParentSpanId(), c[16:24]) {
			spans[fmt.Sprint(span.GetName(), job)] = span
		}
	}
	if len(spans) != 2*len(jobs) || len(received()) != len(spans) {
		t.Fatalf("got %d spans, %d of them children of their callers; want an acquire and a release for each job", len(received()), len(spans))
	}
	for i := 1; i <= waits; i++ {
		waiter, about := spans[fmt.Sprint("acquire", i)], map[string]string{}
		for _, a := range waiter.GetAttributes() {
			about[a.GetKey()] = a.GetValue().GetStringValue()
		}
		links, name := waiter.GetLinks(), about["ticketing.holder"]
		blamesQueue := i > 1 && about["ticketing.wait_cause"] == "queue" && name == "" && len(links) == 0
		if blamesQueue {
			continue
		}
		holder := spans["acquire"+strings.TrimPrefix(name, "job-")]
		linked := len(links) == 1 && bytes.Equal(links[0].GetTraceId(), holder.GetTraceId()) && bytes.Equal(links[0].GetSpanId(), holder.GetSpanId())
		if about["ticketing.wait_cause"] != "holder" || !linked {
			t.Errorf("job %d doesn't name its cause, or doesn't link to it: %v", i, waiter)
		}
	}
}

// encodings returns the ways in which a program might print a secret.
func encodings(secret [16]byte) []string {
	numbers := strings.Trim(fmt.Sprint(secret), "[]")
	return []string{
		string(secret[:]), hex.EncodeToString(secret[:]), fmt.Sprintf("%X", secret), numbers, strings.ReplaceAll(numbers, " ", ","),
		base64.RawStdEncoding.EncodeToString(secret[:15]), base64.RawURLEncoding.EncodeToString(secret[:15]),
	}
}

// Only the stored data has a claim's hash, and nothing has the claim.
func TestClaimsStaySecret(t *testing.T) {
	dir := t.TempDir()
	s := clitest.StartServerWith(t, clitest.TracesOnStdout, "--data-dir", filepath.Join(dir, "data"), "--log-level", "debug", "--trace-sample-ratio", "1")
	env := s.OperatorEnv()
	holds, waits, cancels := wire.Claim([]byte("claim-of-holder!")), wire.Claim([]byte("claim-of-waiter!")), wire.Claim([]byte("claim-to-cancel!"))
	c := openExtended(t, s.Addr, "web")
	acquire := func(claim wire.Claim, attempt uint64, want wire.Op) {
		c.send(wire.Request{Op: wire.OpAcquire, Key: "order-42", Ext: &wire.Fields{Lease: 4 * time.Minute, Wait: time.Hour, Claim: claim, Attempt: attempt}})
		c.expect(want)
	}
	acquire(holds, 1, wire.OpAcquire)
	acquire(holds, 2, wire.OpAcquire)
	acquire(holds, 1, wire.OpFailed) // superseded
	acquire(waits, 0, wire.OpFailed) // invalid
	acquire(waits, 1, wire.OpQueued)
	acquire(cancels, 1, wire.OpQueued)
	c.send(wire.Request{Op: wire.OpCancel, Key: "order-42", Ext: &wire.Fields{Claim: cancels}})
	s.AwaitStdout("outcome=cancelled")

	clitest.FakeJournal(t, "")
	texts := clitest.Unpacked(t, strings.NewReader(operate(t, env, "support --output -")))
	has(t, texts["metrics.txt"], `ticketing_tokens_granted_total 1`,
		`ticketing_acquires_total{outcome="granted"} 1`, `ticketing_acquires_total{outcome="reclaimed"} 0`)
	for _, command := range []string{"locks show order-42 --json", "locks list --json", "history order-42 --json", "status --json"} {
		texts[command] = operate(t, env, command, "order-42")
	}
	operate(t, env, "snapshot save "+filepath.Join(dir, "backup"))
	backup, err := os.ReadFile(filepath.Join(dir, "backup"))
	if hash := lock.NewClaim("order-42", holds); err != nil || !bytes.Contains(backup, hash[:]) {
		t.Fatalf("the backup can't be searched: %v", err)
	}
	texts["log"], texts["traces"], texts["backup"] = s.Log(), s.Stdout(), string(backup)
	for name, text := range texts {
		for _, claim := range []wire.Claim{holds, waits, cancels} {
			secrets := encodings(claim)
			if name != "backup" {
				secrets = append(secrets, encodings(lock.NewClaim("order-42", claim))...)
			}
			for _, secret := range secrets {
				if strings.Contains(text, secret) {
					t.Errorf("%s contains %q", name, secret)
				}
			}
		}
	}
}

// operate runs a command until its output contains all texts, and returns that.
func operate(t *testing.T, env []string, command string, texts ...string) (out string) {
	t.Helper()
	testenv.Await(t, fmt.Sprintf("%s prints %q", command, texts), func() bool {
		r := clitest.Run(t, env, strings.Fields(command)...)
		if out = r.Stdout; r.Code != exitcode.OK {
			t.Fatalf("%s: %v", command, r)
		}
		return !slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(out, text) })
	})
	return out
}

func TestOperatorSeesAndEndsACooldown(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s, env := clitest.ConsoleServer(t, "--data-dir", filepath.Join(dir, "data"))
	c := openExtended(t, s.Addr, "cron")
	c.send(wire.Request{Op: wire.OpAcquire, Key: "k", Lease: 60})
	c.send(wire.Request{Op: wire.OpRelease, Key: "k", Token: c.expect(wire.OpAcquire), Ext: &wire.Fields{Cooldown: 90 * time.Minute}})
	c.expect(wire.OpRelease)
	operate(t, env, "status", "0 held, 1 cooling down")
	operate(t, env, "locks list --cooling", "(cooling down, 1h")
	operate(t, env, "locks show k", "cooling down, 1h", "cooldown 1h30m")
	operate(t, env, "history k", "cooldown 1 h 30 min", "0 expired")
	operate(t, env, "snapshot save "+filepath.Join(dir, "backup"), "locks held: 0, 1 cooling down")
	_, scrape := clitest.Get(t, s.Admin, "/metrics")
	has(t, scrape, "ticketing_keys_held 0", "ticketing_keys_cooling 1")

	operate(t, env, "locks end-cooldown k --reason again")
	clitest.AcquireToken(t, env, "k", "--wait", "0s")
	if r := clitest.Run(t, env, "locks", "end-cooldown", "k"); r.Code != 7 || !strings.Contains(r.Stderr, "not cooling down") {
		t.Errorf("a held key: got %v", r)
	}
	if audit, err := os.ReadFile(filepath.Join(dir, "data", "audit.jsonl")); !bytes.Contains(audit, []byte(`"end-cooldown","target":{"key":"k","token":`)) {
		t.Errorf("audit log: got %s, %v", audit, err)
	}
}
