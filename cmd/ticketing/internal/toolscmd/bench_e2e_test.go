package toolscmd

import (
	"encoding/json"
	"fmt"
	"net"
	"strings"
	"sync"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/core/wire"
)

func TestBench(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	for _, args := range []string{
		"--count 500 --workers 8",
		"--count 500 --workers 8 --keys 2",
		"--count 500 --workers 4 --connections 2 --pipeline 3",
		"--count 3 --workers 8",
	} {
		t.Run(args, func(t *testing.T) {
			r := clitest.Run(t, s.Env(), strings.Fields("bench --json --wait 1m "+args)...)
			var got benchOutput
			if err := json.Unmarshal([]byte(r.Stdout), &got); err != nil || r.Code != exitcode.OK || r.Stderr != "" {
				t.Fatalf("%v: %v", err, r)
			}
			want := int64(500)
			if strings.Contains(args, "--count 3 ") {
				want = 3
			}
			if got.Pairs != want || got.DoubleGrants != 0 || got.FallingTokens != 0 || len(got.Errors) != 0 {
				t.Errorf("got %+v, want %d pairs without errors", got, want)
			}
			if a := got.Acquire; got.PairsPerSecond <= 0 || a["p50"] <= 0 || a["p50"] > a["p99"] || a["p99"] > a["p999"] || a["p999"] > a["max"] {
				t.Errorf("invalid rate or latency: %+v", got)
			}
		})
	}
}

// benchOutput is the output of bench --json.
type benchOutput struct {
	Pairs          int64
	PairsPerSecond int64              `json:"pairs_per_second"`
	Acquire        map[string]float64 `json:"acquire_us"`
	Errors         map[string]int64
	DoubleGrants   int64 `json:"double_grants"`
	FallingTokens  int64 `json:"non_increasing_tokens"`
}

func TestBenchCountsErrorsByKind(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	clitest.AcquireToken(t, s.Env(), "bench-0", "--lease", "250s")
	r := clitest.Run(t, s.Env(), "bench", "--json", "--count", "6", "--workers", "2", "--wait", "0s")
	var got benchOutput
	if err := json.Unmarshal([]byte(r.Stdout), &got); err != nil || r.Code != exitcode.OK {
		t.Fatalf("%v: %v", err, r)
	}
	if got.Pairs != 3 || got.Errors["timeout"] != 3 {
		t.Errorf("got %+v, want 3 pairs and 3 timeouts", got)
	}
	r = clitest.Run(t, s.Env(), "bench", "--count", "2", "--workers", "1", "--wait", "0s")
	if r.Code != exitcode.Error || !strings.Contains(r.Stdout, "errors: timeout") || !strings.Contains(r.Stderr, "no pair succeeded") {
		t.Errorf("all acquires time out: %v", r)
	}
}

func TestBenchDetectsViolationsOfMutualExclusion(t *testing.T) {
	t.Parallel()
	for name, server := range map[string]struct {
		token func(n uint64) uint64
		want  string
	}{
		"grants a held key":      {func(n uint64) uint64 { return n }, "double grants"},
		"grants a token again":   {func(n uint64) uint64 { return 7 }, "non-increasing tokens"},
		"grants smaller tokens":  {func(n uint64) uint64 { return 1<<40 - n }, "non-increasing tokens"},
		"grants tokens in pairs": {func(n uint64) uint64 { return n ^ 1 }, "non-increasing tokens"},
	} {
		t.Run(name, func(t *testing.T) {
			env := []string{"TICKETING_ADDR=" + faultyServer(t, server.token)}
			r := clitest.Run(t, env, "bench", "--workers", "16", "--keys", "1", "--count", "20000")
			if r.Code != exitcode.Error || !strings.Contains(r.Stderr, "mutual exclusion violated") {
				t.Fatalf("got %v", r)
			}
			for line := range strings.SplitSeq(r.Stdout, "\n") {
				if strings.HasPrefix(line, server.want) && strings.HasSuffix(line, "  0") {
					t.Errorf("violation was not counted: %s", line)
				}
			}
		})
	}
}

// faultyServer grants each acquire at once, with tokens from the test.
func faultyServer(t *testing.T, token func(n uint64) uint64) (addr string) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var sessions sync.WaitGroup
	t.Cleanup(func() { l.Close(); sessions.Wait() })
	var mu sync.Mutex
	n := uint64(0)
	next := func() uint64 {
		mu.Lock()
		defer mu.Unlock()
		n++
		return token(n)
	}
	sessions.Go(func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			sessions.Go(func() { serveFaulty(conn, next) })
		}
	})
	return l.Addr().String()
}

func serveFaulty(conn net.Conn, token func() uint64) {
	defer conn.Close()
	buf := make([]byte, wire.ReadBuffer)
	conn.Write(wire.AppendChallenge(nil, wire.NewNonce()))
	if n, err := conn.Read(buf); err != nil || n != wire.DigestLen+1 {
		return
	}
	fmt.Fprint(conn, "\n")
	var dec wire.RequestDecoder
	for {
		n, err := conn.Read(buf)
		if err != nil {
			return
		}
		var out []byte
		dec.Feed(buf[:n])
		for r, ok := dec.Next(); ok; r, ok = dec.Next() {
			if r.Key == wire.Hello {
				out = wire.Reply{Op: wire.OpState, Ext: &wire.Fields{Level: wire.BaseLevel, Serving: true}}.Append(out)
			}
			if r.Op == wire.OpIdentify || r.Op == wire.OpCancel { // they have no other reply
				continue
			}
			reply := wire.Reply{Op: r.Op, Token: r.Token, Owner: r.Owner, Text: r.Key}
			switch {
			case r.Op == wire.OpAcquire:
				reply.Token = token()
			case r.Token == 0:
				reply.Op = wire.OpNotCurrent
			}
			out = reply.Append(out)
		}
		if _, err := conn.Write(out); err != nil {
			return
		}
	}
}
