package lock

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"
)

func sharing(key string, slots uint32) Command {
	return Command{Kind: KindShare, Key: key, Lease: 10, Options: &Options{Share: Share{Slots: slots}}}
}

func TestHoldersStayWithinTheSmallestLimit(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		m := New()
		m.Apply(&Entry{First: 1}, &Outcome{})
		var model []Grant
		t.Repeat(map[string]func(*rapid.T){
			"acquire": func(t *rapid.T) {
				slots := rapid.SampledFrom([]uint32{Unlimited, 4, 3, 2, 1}).Draw(t, "slots")
				next := append(slices.Clone(model), Grant{Token: m.NextToken(), Deadline: m.Now() + 10, Share: Share{Slots: slots}})
				if !slices.ContainsFunc(next, func(g Grant) bool { return uint32(len(next)) > g.Slots }) {
					model = next
				}
				statuses(m, sharing("a", slots))
			},
			"release or renew": func(t *rapid.T) {
				c := Command{Kind: rapid.SampledFrom([]Kind{KindRenew, KindRelease, KindRevoke}).Draw(t, "kind"), Key: "a", Lease: 10}
				c.Token = m.NextToken() - rapid.Uint64Range(0, 4).Draw(t, "age")
				if i := slices.IndexFunc(model, func(g Grant) bool { return g.Token == c.Token }); i >= 0 && c.Kind == KindRenew {
					model[i].Deadline = m.Now() + 10
				} else if i >= 0 {
					model = slices.Delete(model, i, i+1)
				}
				statuses(m, c)
			},
			"wait": func(*rapid.T) {
				m.Apply(&Entry{Epoch: 1, Elapsed: m.Elapsed() + 2}, &Outcome{})
				model = slices.DeleteFunc(model, func(g Grant) bool { return g.Deadline <= m.Now() })
			},
			"reload": func(t *rapid.T) { m = decoded(t, encoded(t, m)) },
			"": func(t *rapid.T) {
				got := slices.Collect(m.Holders("a"))
				if err := m.check(); err != nil || !slices.EqualFunc(got, model, func(a, b Grant) bool { return a.Token == b.Token && a.Deadline == b.Deadline }) {
					t.Fatalf("got %+v, %v, want %+v", got, err, model)
				}
			},
		})
	})
}

// Otherwise its client would take a shared grant for an exclusive one.
func TestAResendCannotChangeItsSlots(t *testing.T) {
	m, first := startedMachine(t, 1), sharing("a", 2)
	first.Claim, first.Attempt = claimOf("a", 1).Claim, 1
	wantStatus(t, m, Superseded, sharing("a", 2), first, claimOf("a", 2))
	first.Attempt = 3
	wantStatus(t, m, Reclaimed, first)
	wantStatus(t, m, Refused, Command{Kind: KindCool, Key: "a", Token: 1, Cooldown: time.Hour})
}

// BenchmarkSharedRelease releases the oldest of a key's holders, and adds another. The table always has 10,000 grants.
func BenchmarkSharedRelease(b *testing.B) {
	for _, holders := range []int{10, 10_000} {
		b.Run(fmt.Sprint(holders), func(b *testing.B) {
			m := startedMachine(b, 1)
			keys := make([]string, 10_000)
			for i := range keys {
				keys[i] = fmt.Sprint(i / holders)
				statuses(m, sharing(keys[i], Unlimited))
			}
			var out Outcome
			e := Entry{Commands: []Command{{Kind: KindRelease}, sharing("", Unlimited)}}
			for n := 0; b.Loop(); n++ {
				key := keys[n%len(keys)]
				e.Commands[0].Key, e.Commands[0].Token, e.Commands[1].Key = key, uint64(n+1), key
				if m.Apply(&e, &out); out.Results[0].Status != Released {
					b.Fatal(out.Results)
				}
			}
		})
	}
}
