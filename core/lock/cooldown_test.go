package lock

import (
	"slices"
	"testing"
	"time"
)

// After an outage, only the wall-clock end decides when a key is free.
func TestKeyCoolsDownUntilTheLaterEndOfMinimumAndCooldown(t *testing.T) {
	const start = 1000 * time.Hour
	for _, c := range []struct{ minimum, cooldown time.Duration }{{time.Hour, time.Second}, {time.Second, time.Hour}} {
		m := startedMachine(t, 1)
		acquire := claimOf("a", 1)
		acquire.Cooldown, acquire.Wall = c.minimum, start
		statuses(m, acquire, Command{Kind: KindCool, Key: "a", Token: 1, Cooldown: c.cooldown, Wall: start})

		next := Command{Kind: KindGrant, Key: "a", Lease: time.Second}
		got := statuses(m, Command{Kind: KindOverdue, Wall: start + time.Hour - 1}, next, Command{Kind: KindOverdue, Wall: start + time.Hour}, next)
		if want := []Status{Done, Held, Done, Granted}; !slices.Equal(got, want) {
			t.Errorf("minimum %v, cooldown %v: got %v, want %v", c.minimum, c.cooldown, got, want)
		}
	}
}

// Otherwise, observers would still see the holder that has released the lock.
func TestAKeyInCooldownHasTheVersionOfAFreeKey(t *testing.T) {
	m := startedMachine(t, 1)
	free, _ := m.Version("a")
	wantStatus(t, m, Granted, claimOf("a", 1))
	if version, holders := m.Version("a"); version == free || holders != 1 {
		t.Errorf("while it is held: got version %d and %d holders", version, holders)
	}
	statuses(m, Command{Kind: KindCool, Key: "a", Token: 1, Cooldown: time.Hour})
	wantStatus(t, m, Held, Command{Kind: KindGrant, Key: "a", Lease: time.Second})
	if version, holders := m.Version("a"); version != free || holders != 0 {
		t.Errorf("in its cooldown: got version %d and %d holders, want %d and 0", version, holders, free)
	}
}
