package lock

import (
	"bytes"
	"reflect"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"
)

func claimOf(key string, attempt uint32) Command {
	return Command{Kind: KindClaim, Key: key, Lease: 10 * time.Second, Claim: NewClaim(key, [16]byte{1}), Attempt: attempt}
}

func statuses(m *Machine, commands ...Command) (list []Status) {
	var out Outcome
	m.Apply(&Entry{Commands: commands}, &out)
	for _, r := range out.Results {
		list = append(list, r.Status)
	}
	return list
}

func TestOnlyTheLatestAttemptCounts(t *testing.T) {
	revoke := func(attempt uint32) Command { return Command{Kind: KindRevoke, Key: "a", Token: 1, Attempt: attempt} }
	got := statuses(startedMachine(t, 1), claimOf("a", 1), claimOf("a", 3), claimOf("a", 3), claimOf("a", 2), revoke(1), revoke(3))
	if want := []Status{Granted, Reclaimed, Superseded, Superseded, NotCurrent, Released}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestRecoveryErasesClaims(t *testing.T) {
	for grace, want := range map[time.Duration]Status{0: Held, time.Minute: InGracePeriod} {
		got := statuses(startedMachine(t, 1), claimOf("a", 1), Command{Kind: KindRecover, Recovery: &Recovery{Grace: grace}}, claimOf("a", 2))
		if got[2] != want {
			t.Errorf("grace period of %v: got %v, want %v", grace, got[2], want)
		}
	}
}

// In the lost part of the log, the lease may have expired, and another client may have got the key.
func TestGrantThatMayHaveExpiredIsNotRenewedAfterARecovery(t *testing.T) {
	for _, c := range []struct {
		recovery Recovery
		lease    time.Duration
		want     Status
	}{
		{Recovery{Grace: time.Minute, Jump: TokenJump}, time.Minute, NotCurrent},
		{Recovery{Jump: TokenJump}, time.Second, Renewed},
		{Recovery{Grace: time.Minute, Jump: TailJump}, tailTime, NotCurrent},
		{Recovery{Grace: time.Minute, Jump: TailJump}, tailTime + 1, Renewed},
	} {
		m := startedMachine(t, 1)
		statuses(m, Command{Kind: KindGrant, Key: "a", Lease: c.lease}, Command{Kind: KindRecover, Recovery: &c.recovery})
		got := statuses(decoded(t, encoded(t, m)), Command{Kind: KindRenew, Key: "a", Token: 1, Lease: 1}, Command{Kind: KindRelease, Key: "a", Token: 1})
		if got[0] != c.want || got[1] != Released {
			t.Errorf("%+v: renewal and release: got %v", c, got)
		}
	}
}

var claimEntry = Entry{First: 1, Commands: []Command{
	{Kind: KindClaim, Key: "a", Owner: 2, Lease: 3, Holder: Holder{"n", "h"}, Claim: Claim{4}, Attempt: 5, Cooldown: 6, Wall: 7},
	claimOf("b", 1),
	{Kind: KindGrant, Key: "c", Lease: 8},
	{Kind: KindCool, Key: "b", Token: 2, Cooldown: 9, Wall: 10},
	{Kind: KindRevoke, Key: "d", Token: 11, Claim: Claim{12}, Attempt: 13},
	{Kind: KindOverdue, Wall: 14},
}}

func TestLaterFormatsAreStable(t *testing.T) {
	second, third := New(), New()
	second.Apply(&recoveryEntry, &Outcome{})
	third.Apply(&claimEntry, &Outcome{})
	for name, got := range map[string][]byte{
		"snapshot_v2.hex": encoded(t, second), "entry_v3.hex": AppendEntry(nil, &claimEntry), "snapshot_v3.hex": encoded(t, third),
	} {
		if !bytes.Equal(got, golden(t, name)) {
			t.Errorf("%s: got %x", name, got)
		}
	}
}

// The replica decodes each entry, and starts from a snapshot before it.
func TestReplicasAgreeAtAllLevels(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		m := New()
		m.Apply(&Entry{First: 1}, &Outcome{})
		t.Repeat(map[string]func(*rapid.T){"apply": func(t *rapid.T) {
			small := func(what string) time.Duration { return time.Duration(rapid.IntRange(0, 6).Draw(t, what)) }
			key := rapid.SampledFrom([]string{"a", "b"}).Draw(t, "key")
			g, _ := m.Current(key)
			claim, attempt, d, wall := Claim{byte(small("claim") % 3)}, uint32(small("attempt")), small("duration"), m.Now()+small("wall")
			e := Entry{Epoch: 1, Elapsed: m.Elapsed() + small("elapsed")/3, Commands: rapid.SliceOfN(rapid.SampledFrom([]Command{
				{Kind: KindClaim, Key: key, Lease: 3, Claim: claim, Attempt: attempt, Cooldown: d, Wall: wall},
				{Kind: KindShare, Key: key, Lease: d, Claim: claim, Attempt: attempt, Options: &Options{Share: Share{Slots: uint32(d), Note: "n"}}}, sharing(key, Unlimited),
				hourly(key, d), awaiting(key, d), finish(key, g.Token, Succeeded+Ending(d%2)), {Kind: KindReset, Key: key}, {Kind: KindForget, Key: key},
				{Kind: KindGrant, Key: key, Lease: d}, {Kind: KindRenew, Key: key, Token: g.Token, Lease: d},
				{Kind: KindRelease, Key: key, Token: g.Token}, {Kind: KindCool, Key: key, Token: g.Token, Cooldown: d, Wall: wall},
				{Kind: KindRevoke, Key: key, Claim: claim}, {Kind: KindRevoke, Key: key, Token: g.Token, Attempt: attempt},
				{Kind: KindOverdue, Wall: wall}, {Kind: KindRecover, Recovery: &Recovery{Grace: d / 4}},
			}), 0, 2).Draw(t, "commands")}
			replica := decoded(t, encoded(t, m))
			var read Entry
			var out, other Outcome
			if err := DecodeEntry(AppendEntry(nil, &e), &read); err != nil {
				t.Fatal(err)
			}
			m.Apply(&e, &out)
			replica.Apply(&read, &other)
			if err := m.check(); err != nil || !reflect.DeepEqual(out, other) || m.Hash() != replica.Hash() || m.Summary() != replica.Summary() {
				t.Fatalf("%v\n%+v\n%+v", err, out, other)
			}
		}})
	})
}
