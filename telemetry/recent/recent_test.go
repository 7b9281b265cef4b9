package recent

import (
	"encoding/json"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/server"
	"github.com/ticketing-io/ticketing/internal/base/units"
)

const (
	ms = time.Millisecond
	// The slots of halfHour begin at start. An incident fills six of them, from the one numbered incident.
	start, incident = 1_000_000_000_000, 114
)

func steady(count int, each time.Duration) Timing {
	return Timing{count, time.Duration(count) * each, each}
}

// halfHour returns the slots of the leader a and the follower b on a busy machine. inject changes those of one minute, ten minutes ago.
func halfHour(inject func(i int, a, b *Slot)) (all Slots) {
	for i := range 180 {
		from := start + units.Millis(i)*10_000
		a := Slot{Node: "a", From: from, To: from + 10_000, Syncs: steady(500, 6*ms), Commits: steady(500, 12*ms), Open: map[string]int{}}
		b := Slot{Node: "b", From: a.From, To: a.To, Syncs: a.Syncs, Open: map[string]int{"pool": 3}}
		switch i % 20 {
		case 3:
			a.Syncs.add(steady(3, 1500*ms))
			a.Stall = time.Second
			b.Open["pool"] = 64
			b.Failures = []Failure{{Host: "10.0.0.5", HTTP: true, Reason: server.ClosedTLS, Error: hungUp, Count: 4, From: from, To: from}}
		case 7, 8:
			a.Syncs, a.Commits = steady(100, 90*ms), steady(100, 100*ms)
		}
		if i >= incident && i < incident+6 {
			inject(i-incident, &a, &b)
		}
		all = append(all, &a, &b)
	}
	return all
}

func TestEachIncidentIsOneEpisodeTenMinutesLater(t *testing.T) {
	for want, inject := range map[string]func(i int, a, b *Slot){
		"The disk of node a was slow: Writes took about 156 ms instead of 6 ms": func(_ int, a, _ *Slot) {
			a.Syncs, a.Commits = steady(60, 156*ms), steady(60, 170*ms)
		},
		"It was a follower":           func(_ int, _, b *Slot) { b.Syncs = steady(60, 156*ms) },
		"and up to 9 s":               func(_ int, _, b *Slot) { b.Syncs = steady(1, 9*time.Second) },
		"Commits were slow on node a": func(_ int, a, _ *Slot) { a.Commits = steady(50, 200*ms) },
		"A single commit took about 170 ms": func(_ int, a, _ *Slot) {
			a.Syncs, a.Commits = steady(60, 156*ms), steady(60, 170*ms)
		},
		"node b stood still 6 times": func(_ int, _, b *Slot) {
			b.Syncs.add(steady(1, 6*time.Second))
			b.Stall, b.Resumed = 6*time.Second, b.To
		},
		"from 40 to 240 for leaky": func(i int, a, b *Slot) { a.Open["leaky"], b.Open["leaky"] = 20*(i+1), 20*(i+1) },
		`invalid client token: 60 attempts by "old" at 10.0.0.6 failed on node b`: func(_ int, _, b *Slot) {
			b.Failures = []Failure{{Client: "old", Host: "10.0.0.6", Reason: server.ClosedAuth, Count: 10, From: b.From, To: b.To}}
		},
		"an HTTP client at 10.0.0.7 failed on node b. The client closed the connection without": func(_ int, _, b *Slot) {
			b.Failures = []Failure{{Host: "10.0.0.7", HTTP: true, Reason: server.ClosedTLS, Error: hungUp, Count: 2, From: b.From, To: b.To}}
		},
	} {
		all := halfHour(inject)
		found := all.Episodes(start + 15*units.MinuteMillis)
		if len(found) != 1 || !strings.Contains(found[0].Fact.Headline+": "+found[0].Fact.Detail, want) {
			t.Errorf("got %+v, want one episode with %q", found, want)
			continue
		}
		const began, ended = start + incident*10_000, start + (incident+6)*10_000
		if f := found[0]; f.From < began || f.From > began+10_000 || f.To != ended {
			t.Errorf("%s: got the time %d to %d, want %d to %d", want, f.From, f.To, int64(began), int64(ended))
		}
		if later := all.Episodes(ended); len(later) > 0 {
			t.Errorf("after its time, got %+v", later)
		}
	}
}

func TestBusyMachineShowsNoProblem(t *testing.T) {
	all := halfHour(func(int, *Slot, *Slot) {})
	found, gaps := all.Episodes(start), all.Gaps([]string{"a", "b"}, start, start+1_811_000)
	if len(found)+len(gaps) > 0 {
		t.Errorf("got %+v and %+v", found, gaps)
	}
}

func TestOnlyLastingGrowthIsALeak(t *testing.T) {
	for counts, want := range map[[6]int]int{
		{10, 20, 40, 80, 160, 2}: 1,
		{1, 2, 3, 4, 117, 2}:     0,
		{1, 2, 3, 60, 117, 2}:    0,
		{20, 40, 60, 60, 60, 60}: 0,
		{50, 55, 60, 65, 70, 75}: 0,
	} {
		all := halfHour(func(i int, a, _ *Slot) { a.Open["10.0.0.8"] = counts[i] })
		if found := all.Episodes(start); len(found) != want {
			t.Errorf("%v: got %+v", counts, found)
		}
	}
}

func TestMissingSlotsAreGaps(t *testing.T) {
	all := halfHour(func(_ int, _, b *Slot) { b.Node = "other" })
	gaps := all.Gaps([]string{"a", "b", "silent", "mute"}, start, start+1_800_000)
	if len(gaps) != 2 || gaps[0].To-gaps[0].From != 60_000 || gaps[1].To-gaps[1].From != 1_800_000 {
		t.Errorf("got %+v, want a minute of b, and the whole time once for the other two", gaps)
	}
}

func TestFloodIsCountedInBoundedSlotsThatSurviveCopying(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var meter Meter
		var own, copied Store
		open := slices.Repeat([]server.Connection{{Name: "pod app[7]"}}, 3)
		go meter.Run(t.Context(), &own, "a", func() []server.Connection { return open })
		time.Sleep(2 * Kept)
		for i := range 1000 {
			c := server.Connection{Address: fmt.Sprintf("host%d:1", i)}
			meter.ClientLeft(server.ClosedConnection{Connection: c, Reason: server.ClosedTLS, Err: io.EOF, At: time.Now()})
			meter.ClientLeft(server.ClosedConnection{Connection: c, Reason: server.ClosedByClient, At: time.Now()})
		}
		time.Sleep(3*SlotTime + time.Second)
		own.mu.Lock()
		kept := max(len(own.slots), len(own.known))
		own.mu.Unlock()
		if kept > int(Kept/SlotTime)+1 {
			t.Errorf("the store has kept %d slots", kept)
		}

		for after, more := int64(0), true; more; {
			var rows any
			rows, after, more = own.Changes(after)
			data, _ := json.Marshal(rows)
			for range 2 {
				if err := copied.Merge(data); err != nil {
					t.Fatal(err)
				}
			}
		}
		slots, total := copied.Slots(), 0
		for _, f := range slots.Failures() {
			total += f.Count
		}
		if len(slots) != 360 || total != 1000 || len(slots.Failures()) > 2*slotFailures+1 || slots.Peaks()["pod app"].Count != 3 {
			t.Errorf("got %d slots, %d failures in %d rows, and the peaks %v", len(slots), total, len(slots.Failures()), slots.Peaks())
		}
	})
}

func TestStrangerWithManyNamesDoesNotHideAnotherHost(t *testing.T) {
	var meter Meter
	reject := func(name, address string) {
		meter.ClientLeft(server.ClosedConnection{Connection: server.Connection{Name: name, Address: address}, Reason: server.ClosedAuth})
	}
	for i := range 1000 {
		reject(fmt.Sprint("name", i), "stranger:1")
	}
	reject("billing", "pod:1")
	if got := meter.take().Failures; len(got) > slotFailures || got[len(got)-1].Client != "billing" {
		t.Errorf("got %+v", got)
	}
}

func TestPlannedRestartIsNoGap(t *testing.T) {
	all := Slots{{Node: "b", From: start, To: start, ShutDown: true}}
	for away, want := range map[time.Duration]int{time.Minute: 0, MaxRestart + time.Second: 1} {
		if got := all.Gaps([]string{"b"}, start, start+units.MillisOf(away)); len(got) != want {
			t.Errorf("after %v, got %+v", away, got)
		}
	}
}

func TestErrorsOfAllAttemptsReadTheSame(t *testing.T) {
	err := &net.OpError{Op: "read", Addr: &net.TCPAddr{Port: 4711}, Err: io.ErrClosedPipe}
	if got := ErrorText(err); got != io.ErrClosedPipe.Error() {
		t.Errorf("got %q, want no address", got)
	}
}

func TestADiskThatIsAlwaysSlowStillDelaysTheCommits(t *testing.T) {
	for commit, want := range map[time.Duration]bool{410 * ms: true, 100 * ms: false} {
		all := halfHour(func(int, *Slot, *Slot) {})
		for _, s := range all.of("a") {
			s.Syncs, s.Commits = steady(20, 400*ms), steady(20, commit)
		}
		found := all.Episodes(start)
		if len(found) != 1 || found[0].Fact.SlowsCommits != want || strings.Contains(found[0].Fact.Summary, "instead") {
			t.Errorf("with commits of %v: got %+v", commit, found)
		}
	}
}
