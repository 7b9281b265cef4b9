package wire_test

import (
	"encoding/hex"
	"strings"
	"testing"
	"unicode/utf8"

	"pgregory.net/rapid"

	"github.com/ticketing-io/ticketing/core/wire"
)

// The examples in docs/internals/PROTOCOL.md, section 5, and the other basic frames.
func TestProtocolExamples(t *testing.T) {
	acquire := wire.Request{Op: wire.OpAcquire, Wait: 5, Lease: 30, Owner: 7, Key: "order-42"}
	grant := wire.Reply{Op: wire.OpAcquire, Token: 10, Owner: 7, Text: "order-42"}
	release := wire.Request{Op: wire.OpRelease, Token: 10, Key: "order-42"}
	released := wire.Reply{Op: wire.OpRelease, Token: 10, Text: "order-42"}
	renew := wire.Request{Op: wire.OpRenew, Lease: 30, Token: 10, Key: "order-42"}
	renewed := wire.Reply{Op: wire.OpRenew, Token: 10, Text: "order-42"}
	cancel := wire.Request{Op: wire.OpCancel, Owner: 7, Key: "order-42"}
	identify := wire.Request{Op: wire.OpIdentify, Key: "web-3 report.sh[4121]"}

	for _, c := range []struct {
		what, bytes string
		encoded     []byte
	}{
		{"acquire", "41 05 1e 00 00 00 00 00 00 00 07 6f 72 64 65 72 2d 34 32 0a", acquire.Append(nil)},
		{"grant", "41 00 00 00 00 00 00 00 0a 00 00 00 00 00 00 00 07 6f 72 64 65 72 2d 34 32 0a", grant.Append(nil)},
		{"release", "52 00 00 00 00 00 00 00 0a 6f 72 64 65 72 2d 34 32 0a", release.Append(nil)},
		{"released", "52 00 00 00 00 00 00 00 0a 6f 72 64 65 72 2d 34 32 0a", released.Append(nil)},
		{"renew", "4b 1e 00 00 00 00 00 00 00 0a 6f 72 64 65 72 2d 34 32 0a", renew.Append(nil)},
		{"renewed", "4b 00 00 00 00 00 00 00 0a 6f 72 64 65 72 2d 34 32 0a", renewed.Append(nil)},
		{"cancel", "43 00 00 00 00 00 00 00 07 6f 72 64 65 72 2d 34 32 0a", cancel.Append(nil)},
		{"identify", "49 77 65 62 2d 33 20 72 65 70 6f 72 74 2e 73 68 5b 34 31 32 31 5d 0a", identify.Append(nil)},
	} {
		want, err := hex.DecodeString(strings.ReplaceAll(c.bytes, " ", ""))
		if err != nil {
			t.Fatal(err)
		}
		if string(c.encoded) != string(want) {
			t.Errorf("%s: got %x, want %x", c.what, c.encoded, want)
		}
	}
	checkOutcome(t, decodeRequests(acquire.Append(nil), release.Append(nil), renew.Append(nil), cancel.Append(nil), identify.Append(nil)),
		outcome[wire.Request]{frames: []wire.Request{acquire, release, renew, cancel, identify}})
	checkOutcome(t, decodeReplies(grant.Append(nil), released.Append(nil), renewed.Append(nil)),
		outcome[wire.Reply]{frames: []wire.Reply{grant, released, renewed}})

	digest := wire.Digest([]byte("123"), wire.Nonce([]byte("abcdefgh")))
	if got := string(digest[:]); got != "-AL6gTi9OepEApBmCdn9w33NXPYkzNzxg7x-LuyqHUk" {
		t.Errorf("got digest %s", got)
	}
}

// docs/internals/PROTOCOL.md, section 2, documents these sizes. They include the newline.
func TestLargestFrames(t *testing.T) {
	key := strings.Repeat("k", wire.MaxKey)
	for _, c := range []struct {
		what string
		got  []byte
		want int
	}{
		{"acquire", wire.Request{Op: wire.OpAcquire, Lease: wire.MaxLease, Key: key}.Append(nil), 140},
		{"release", wire.Request{Op: wire.OpRelease, Token: 1, Key: key}.Append(nil), 138},
		{"grant", wire.Reply{Op: wire.OpAcquire, Token: 1, Text: key}.Append(nil), 146},
		{"leader", wire.Reply{Op: wire.OpLeader, Text: strings.Repeat("a", wire.MaxAddr)}.Append(nil), wire.MaxFrame + 1},
	} {
		if len(c.got) != c.want {
			t.Errorf("%s: got %d bytes, want %d", c.what, len(c.got), c.want)
		}
	}
}

func TestAppendPreservesExistingBytes(t *testing.T) {
	req := wire.Request{Op: wire.OpRelease, Token: 10, Key: "k"}
	if got := req.Append([]byte("before")); string(got) != "before"+string(req.Append(nil)) {
		t.Errorf("request: got %q", got)
	}
	reply := wire.Reply{Op: wire.OpBusy, Owner: 7, Text: "k"}
	if got := reply.Append([]byte("before")); string(got) != "before"+string(reply.Append(nil)) {
		t.Errorf("reply: got %q", got)
	}
}

// Requests are decoded as they were encoded, with any number of empty frames in between and
// however the stream is split.
func TestRequestsRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		requests := rapid.SliceOfN(anyRequest(), 0, 8).Draw(t, "requests")
		var stream []byte
		for _, r := range requests {
			stream = append(stream, strings.Repeat("\n", rapid.IntRange(0, 2).Draw(t, "empty frames"))...)
			stream = r.Append(stream)
		}
		got := decodeRequests(drawCuts(t, stream)...)
		if want := (outcome[wire.Request]{frames: requests}); !got.equal(want) {
			t.Fatalf("got %+v, want %+v", got, want)
		}
	})
}

// Replies are decoded as they were encoded, however the stream is split.
func TestRepliesRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		replies := rapid.SliceOfN(anyReply(), 0, 8).Draw(t, "replies")
		var stream []byte
		for _, r := range replies {
			stream = r.Append(stream)
		}
		got := decodeReplies(drawCuts(t, stream)...)
		if want := (outcome[wire.Reply]{frames: replies}); !got.equal(want) {
			t.Fatalf("got %+v, want %+v", got, want)
		}
	})
}

func drawCuts(t *rapid.T, stream []byte) [][]byte {
	var chunks [][]byte
	for len(stream) > 0 {
		n := rapid.IntRange(1, len(stream)).Draw(t, "chunk")
		chunks = append(chunks, stream[:n])
		stream = stream[n:]
	}
	return chunks
}

func anyRequest() *rapid.Generator[wire.Request] {
	return rapid.Custom(func(t *rapid.T) wire.Request {
		r := wire.Request{Op: rapid.SampledFrom([]wire.Op{wire.OpAcquire, wire.OpRelease, wire.OpRenew, wire.OpCancel,
			wire.OpIdentify}).Draw(t, "op")}
		switch r.Op {
		case wire.OpAcquire:
			r.Wait, r.Owner = rapid.Uint8().Draw(t, "wait"), anyNumber().Draw(t, "owner")
		case wire.OpRelease, wire.OpRenew:
			r.Token = anyNumber().Draw(t, "token")
		case wire.OpCancel:
			r.Owner = anyNumber().Draw(t, "owner")
		}
		if r.Op == wire.OpAcquire || r.Op == wire.OpRenew {
			r.Lease = rapid.Uint8Range(wire.MinLease, wire.MaxLease).Draw(t, "lease")
		}
		r.Key = anyKey().Draw(t, "key")
		return r
	})
}

func anyReply() *rapid.Generator[wire.Reply] {
	return rapid.Custom(func(t *rapid.T) wire.Reply {
		r := wire.Reply{Op: rapid.SampledFrom([]wire.Op{wire.OpAcquire, wire.OpTimeout, wire.OpBusy, wire.OpRelease,
			wire.OpRenew, wire.OpNotCurrent, wire.OpMoved, wire.OpLeader, wire.OpError, wire.OpEmpty}).Draw(t, "op")}
		granted := anyNumber().Filter(func(n uint64) bool { return n != 0 })
		switch r.Op {
		case wire.OpAcquire:
			r.Token, r.Owner = granted.Draw(t, "token"), anyNumber().Draw(t, "owner")
		case wire.OpRelease, wire.OpRenew:
			r.Token = granted.Draw(t, "token")
		case wire.OpNotCurrent:
			r.Token = anyNumber().Draw(t, "token")
		case wire.OpTimeout, wire.OpBusy:
			r.Owner = anyNumber().Draw(t, "owner")
		case wire.OpMoved, wire.OpLeader, wire.OpError:
			r.Text = rapid.StringMatching(`[ -~]{1,191}`).Draw(t, "text")
			return r
		case wire.OpEmpty:
			return r
		}
		r.Text = anyKey().Draw(t, "key")
		return r
	})
}

// anyNumber draws a u64 that often contains the byte 0x0A.
func anyNumber() *rapid.Generator[uint64] {
	return rapid.OneOf(rapid.Uint64(), rapid.SampledFrom([]uint64{0, 10, 0x0a0a0a0a0a0a0a0a, 0x0a00000000000000, 1<<64 - 1}))
}

func anyKey() *rapid.Generator[string] {
	char := rapid.Rune().Filter(func(r rune) bool { return r != ' ' && r != '\n' && utf8.ValidRune(r) })
	return rapid.StringOfN(char, 1, wire.MaxKey, wire.MaxKey)
}
