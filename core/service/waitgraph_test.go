package service

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

const cycleAge = 3 * time.Minute

// playRequests sends requests such as "p1 a shared", each on a new connection and without a wait limit. The word
// "named" makes a request name the first grant of its process.
func (w *world) playRequests(requests ...string) {
	firstGrant := map[string]uint64{}
	for i, request := range requests {
		words := strings.Fields(request)
		process, key := words[0], words[1]
		x := waitForever
		switch words[len(words)-1] {
		case "shared":
			x.Slots = wire.Unlimited
		case "slot":
			x.Slots = 2
		case "standby":
			x.Note = "spare"
		case "named":
			x.Holding = x.Holding.With(firstGrant[process])
		}
		c := w.named(process + " app[1]")
		c.send(uint64(i+1), key, x)
		grants, _ := w.s.Holders(key, 0, len(requests))
		if last := grants[len(grants)-1]; last.Owner == uint64(i+1) {
			c.renew(key, last.Token, time.Hour)
			if firstGrant[process] == 0 {
				firstGrant[process] = last.Token
			}
		}
	}
}

func TestWhichHoldsAndWaitsFormACycle(t *testing.T) {
	for name, c := range map[string]struct{ requests, want string }{
		"handles":            {"p a, q b, p b, q a", "q b a, p a b"},
		"three processes":    {"p a, q b, r c, p b, q c, r a", "r c a, p a b, q b c"},
		"many keys":          {"p a, p b, q c, q d, p c, p d, q a, q b", "q c a, p a c"},
		"a handle and hold":  {"p a, q b, p b named, q a", "q b a, p a b"},
		"read locks":         {"p a shared, q b shared, p b named, q a named", "q b a, p a b"},
		"one of two readers": {"r a shared, p a shared, q b, p b, q a", "q b a, p a b"},
		"two upgrades":       {"p a shared, q a shared, p a, q a", "q a a, p a a"},
		"behind a writer":    {"p a shared, q b, r a, q a shared, p b", "q b a, p a b"},
		"a full semaphore":   {"p a slot, p a slot, q b, p b, q a slot", "q b a, p a b"},

		"a slot that will be free": {"p a slot, r a slot, q b, p b, q a slot", ""},
		"a chain":                  {"p a, q b, r c, p b, q c", ""},
		"tasks of one process":     {"p a, p b, p b, p a", ""},
		"one of them names a lock": {"p a, p b, p b named, p a", ""},
		"standbys":                 {"p a, q b, p b standby, q a standby", ""},
		"one standby":              {"p a, q b, p b, q a standby", ""},
		"a certain deadlock":       {"p a, q b, p b named, q a named", ""},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t, DefaultLimits(), nil)
				w.playRequests(strings.Split(c.requests, ", ")...)
				w.sleep(cycleAge - time.Second)
				if got := w.s.WaitGraph(0).Cycles(cycleAge); got != nil {
					t.Errorf("too early: %v", got)
				}

				w.sleep(time.Second)
				var got []string
				for _, s := range slices.Concat(w.s.WaitGraph(0).Cycles(cycleAge)...) {
					got = append(got, fmt.Sprint(s.Holder.Name[:1], " ", s.Holds, " ", s.WaitsFor))
				}
				if strings.Join(got, ", ") != c.want {
					t.Errorf("got %q, want %q", got, c.want)
				}
			})
		})
	}
}

func TestACycleBeginsAgainWhenAHoldChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, DefaultLimits(), nil)
		w.playRequests("r a", "q b", "p a", "p b", "q a")
		w.sleep(cycleAge)
		c := w.open()
		c.release("a", 1)
		c.renew("a", 3, time.Hour)
		for _, want := range []int{0, 1} {
			if got := w.s.WaitGraph(0).Cycles(cycleAge); len(got) != want {
				t.Errorf("want %d cycles, got %v", want, got)
			}
			w.sleep(cycleAge)
		}
	})
}

func TestTheEndOfAChainIsItsLastHolder(t *testing.T) {
	for requests, want := range map[string]string{
		"p a, q b, r c, p b, q c":         "c",
		"p a, q b, r c, p b, q c standby": "b",
		"p a, q b, p b, q a":              "b",
		"p a, p b, p b":                   "",
		"p a, q a":                        "",
	} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t, DefaultLimits(), nil)
			w.playRequests(strings.Split(requests, ", ")...)
			end, isFound := w.s.WaitGraph(0).EndOfChain(w.s.Key("a"))
			if isFound != (want != "") || isFound && end.Key != want {
				t.Errorf("%s: got %+v and %v, want %q", requests, end, isFound, want)
			}
		})
	}
}

// BenchmarkCycles has two processes that each wait for the other's 1,000 locks.
func BenchmarkCycles(b *testing.B) {
	var keys []*Awaited
	var waits []wait
	for i := range 2000 {
		grant := Key{Key: fmt.Sprint("k", i), Held: true, Token: uint64(i + 1), HeldFor: time.Hour}
		grant.Holder.Name = fmt.Sprintf("web app[%d]", i%2)
		keys = append(keys, &Awaited{Key: grant, Grants: []Key{grant}})
		w := wait{key: keys[i], waited: time.Hour}
		w.client.Name = fmt.Sprintf("web app[%d]", (i+1)%2)
		waits = append(waits, w)
	}
	for b.Loop() {
		if got := newWaitGraph(keys, waits).Cycles(cycleAge); len(got) != 1 {
			b.Fatalf("got %d cycles", len(got))
		}
	}
}
