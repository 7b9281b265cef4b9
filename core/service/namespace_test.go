package service

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"github.com/ticketing-io/ticketing/core/local"
	"github.com/ticketing-io/ticketing/core/lock"
)

func (w *world) openAs(token string) *client {
	c := &client{w: w}
	c.session = w.s.Open(c, lock.Holder{Name: token})
	return c
}

func TestTheLongestPrefixDecides(t *testing.T) {
	text := rapid.StringMatching("[ab]{0,4}")
	rapid.Check(t, func(t *rapid.T) {
		s, key := newService(local.New(1), Config{}), text.Draw(t, "key")
		var rules []Namespace
		got, want := -1, -1
		for _, prefix := range rapid.SliceOfNDistinct(text, 0, 9, rapid.ID).Draw(t, "prefixes") {
			if rules = append(rules, Namespace{Prefix: prefix}); strings.HasPrefix(key, prefix) {
				want = max(want, len(prefix))
			}
		}
		s.SetNamespaces(rules)
		s.usage.spaces.of(text.Draw(t, "earlier key"))
		if r := s.usage.spaces.of(key).rules; r != nil {
			got = len(key) - len(strings.TrimPrefix(key, r.Prefix))
		}
		if got != want {
			t.Fatalf("got a prefix of %d bytes, want %d", got, want)
		}
	})
}

func TestOnlyTheClientsOfANamespaceChangeItsLocks(t *testing.T) {
	for _, clients := range [][]string{{"billing"}, nil} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t, DefaultLimits(), nil)
			w.s.SetNamespaces([]Namespace{{Prefix: "k", Clients: clients, Observers: []string{"web"}}})
			billing, web := w.openAs("billing"), w.openAs("web")
			w.s.Identify(web.session, "billing")
			billing.send(1, "k", tryOnce)
			web.acquire(2, "k", time.Minute, time.Second)
			web.release("k", 1)
			web.renew("k", 1, time.Minute)
			web.wantBrief("B2 N0 N0")
			web.claim(1, 2, tryOnce)
			web.cool(1, 0)
			web.cancelClaim(1)
			web.wantBrief("F12:denied F0:denied F0:denied")
			web.observe("k", 0)
			web.send(3, "other", tryOnce)
			web.wantBrief("O9 A3")
			billing.release("k", 1)
			billing.wantBrief("A1 R0")
		})
	}
}

func TestNewRulesEndTheWaitsThatTheyDeny(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, DefaultLimits(), nil)
		c := w.open()
		c.send(1, "k", waitADay)
		c.send(2, "k", waitADay)
		c.observe("free", 1)
		w.s.SetNamespaces([]Namespace{{Clients: []string{}}})
		c.observe("k", 0)
		c.wantBrief("A1 F2:denied F9:denied F9:denied")
	})
}

func TestQuotasCountGrantsInProgressAndCooldownsAcrossAFailOver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newLeader(t, DefaultLimits(), nil)
		w.s.SetNamespaces([]Namespace{{MaxLocks: 2, MaxWaiters: 1}})
		c := w.open()
		for i, key := range []string{"k", "b", "c"} {
			c.send(uint64(i+1), key, tryOnce)
		}
		w.commitAll()
		c.report(1, 0, time.Hour)
		c.wantBrief("F3:over_quota A1 A2 R0")
		w.changeState(false, func() { w.s.Elected(); w.s.Lead("self") })
		c.acquire(4, "c", 0, time.Second)
		c.acquire(5, "b", time.Minute, time.Second)
		c.send(6, "b", waitADay)
		c.renew("b", 2, time.Second)
		c.release("b", 2)
		w.commitAll()
		c.wantBrief("B4 F6:over_quota K0 R0 A5")
	})
}

func TestAFloodLeavesAcquiresInFlightForOtherNamespaces(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSlowWorld(t, fill(Limits{Acquires: 40}), nil)
		w.s.SetNamespaces([]Namespace{{Prefix: "flood/", MaxLocks: 1000}})
		flood, other := w.open(), w.open()
		for i := range 100 {
			flood.acquire(1, fmt.Sprint("flood/", i), 0, time.Second)
		}
		other.send(2, "k", tryOnce)
		w.commitAll()
		other.wantBrief("A2")
	})
}

// Otherwise the client would count the first renewal's lease from the time of the second.
func TestADenialKeepsTheOrderOfPlainAnswers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSlowWorld(t, DefaultLimits(), nil)
		c := w.open()
		w.s.Extend(c.session)
		c.acquire(1, "k", 0, time.Minute)
		w.commit()
		c.renew("k", 1, time.Minute)
		w.s.SetNamespaces([]Namespace{{Clients: []string{}}})
		go w.s.Renew(c.session, "k", 1, time.Minute)
		synctest.Wait()
		w.commit()
		c.acquire(2, "k", 0, time.Minute)
		c.wantBrief("S0 A1 K0 F0:denied F2:denied")
	})
}
