package replica

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestOnlyALastingDifferenceProvesAMemberFaster(t *testing.T) {
	const ms = time.Millisecond
	entries := map[rune]writeTimes{
		'.': {2 * ms, 2 * ms},
		'm': {80 * ms, ms},         // a mediocre disk
		's': {400 * ms, 55 * ms},   // a slow disk, and a distant member
		'S': {4000 * ms, 2 * ms},   // a stall
		'=': {400 * ms, 150 * ms},  // a busy machine
		'w': {1700 * ms, 400 * ms}, // a slow member, and a worse leader
		'q': {2500 * ms, 125 * ms}, // a member whose election is just quick enough
		'l': {2500 * ms, 190 * ms}, // and one whose election is too long
	}
	for name, c := range map[string]struct {
		pattern string
		want    bool
	}{
		"a slow disk":                {"s", true},
		"with a few fast writes":     {"sssss.", true},
		"with hiccups of the member": {"sssss=", true},
		"a member that is slow too":  {"w", false},
		"a quick election":           {"q", true},
		"a long election":            {"l", false},
		"a mediocre disk":            {"m", false},
		"a busy machine":             {"=s=.ss=", false},
		"long stalls":                {"SSS..", false},
		"six slow seconds":           {strings.Repeat("s", 15) + strings.Repeat(".", 10), false},
	} {
		synctest.Test(t, func(t *testing.T) {
			race := writeRace{proven: make(chan struct{}, 1)}
			for _, kind := range strings.Repeat(c.pattern, 200) {
				time.Sleep(entries[kind].own)
				race.record(1, "b", entries[kind])
			}
			if got := len(race.proven) > 0; got != c.want || len(race.faster(1)) != len(race.proven) {
				t.Errorf("%s: got %t and %v", name, got, race.faster(1))
			}
			if len(race.faster(2)) > 0 {
				t.Errorf("%s: the proof outlasts the term", name)
			}
			race.forget("b")
			if len(race.faster(1)) > 0 {
				t.Errorf("%s: the proof outlasts the member's restart", name)
			}
		})
	}
}

func TestOneSlowWriteOfARepairedDiskProvesNothing(t *testing.T) {
	slow, fast := writeTimes{time.Second, time.Millisecond}, writeTimes{time.Millisecond, time.Millisecond}
	var race writeRace
	for range 1000 {
		race.record(1, "b", slow)
	}
	for range 10 {
		race.record(1, "b", fast)
	}
	race.record(1, "b", slow)
	if got := race.faster(1); len(got) > 0 {
		t.Errorf("got %v", got)
	}
}

func TestEachTermNeedsItsOwnProof(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		slow := writeTimes{slowTime, time.Millisecond}
		var race writeRace
		for _, term := range []uint64{1, 3} {
			for writes := 1; writes <= slowWrites; writes++ {
				race.record(term, "b", slow)
				isProven := len(race.faster(term)) > 0
				if isProven != (writes == slowWrites) {
					t.Errorf("term %d, after %d slow writes: proven is %t", term, writes, isProven)
				}
			}
		}
	})
}
