package service

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

func TestOnlyACycleOfDeclaredGrantsIsADeadlock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, DefaultLimits(), nil)
		c := w.open()
		for i, key := range []string{"a", "b", "c"} {
			c.send(uint64(i+1), key, wire.Fields{Options: wire.Options{Stoppable: key == "a"}})
		}
		holding := func(token uint64) wire.Fields {
			return wire.Fields{Wait: time.Hour, Options: wire.Options{Holding: wire.Tokens("").With(99).With(token)}}
		}
		want := func(want ...Deadlock) {
			t.Helper()
			if got := w.s.Deadlocks(); !slices.EqualFunc(got, want, slices.Equal) {
				t.Fatalf("got %v, want %v", got, want)
			}
		}
		c.send(4, "b", holding(1))
		c.send(5, "c", holding(2))
		c.send(6, "a", waitADay) // another task on the same connection
		want()
		c.send(7, "a", holding(3))
		want(Deadlock{{holder, "c", 3, "a", 0, false}, {holder, "a", 1, "b", 0, true}, {holder, "b", 2, "c", 0, false}})
		c.release("c", 3)
		want()
	})
}

func TestADeadlockNamesTheHoldersAndNotTheirChildren(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, DefaultLimits(), nil)
		w.openAs("first").send(1, "a", tryOnce)
		w.openAs("second").send(2, "b", tryOnce)
		for i, key := range []string{"b", "a"} {
			holding := wire.Tokens("").With(uint64(i + 1))
			w.openAs("child").send(uint64(i+3), key, wire.Fields{Wait: time.Hour, Options: wire.Options{Holding: holding}})
		}
		var got []string
		for _, s := range slices.Concat(w.s.Deadlocks()...) {
			got = append(got, s.Holder.Name+" holds "+s.Holds)
		}
		if want := []string{"second holds b", "first holds a"}; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}
