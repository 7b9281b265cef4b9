package lock

import (
	"bytes"
	"reflect"
	"testing"
	"time"
)

func reserveOf(key string, token uint64, d time.Duration) Command {
	return Command{Kind: KindReserve, Key: key, Token: token, Lease: d}
}

// passTo advances the machine to an elapsed time of its epoch.
func passTo(m *Machine, elapsed time.Duration, commands ...Command) (out Outcome) {
	m.Apply(&Entry{Epoch: m.Epoch(), Elapsed: elapsed, Commands: commands}, &out)
	return out
}

// viaSnapshot returns a replica that starts from a snapshot.
func viaSnapshot(t *testing.T, m *Machine) *Machine {
	t.Helper()
	replica := decoded(t, encoded(t, m))
	if replica.Hash() != m.Hash() {
		t.Fatal("a replica that starts from a snapshot has another hash")
	}
	return replica
}

func TestNothingButItsTokenOrAnAdminEndsAReservationEarly(t *testing.T) {
	claim := claimOf("a", 1).Claim
	for name, c := range map[string]struct {
		command Command
		want    Status
	}{
		"a short renewal":      {Command{Kind: KindRenew, Key: "a", Token: 1, Lease: time.Second}, Renewed},
		"a short extension":    {reserveOf("a", 1, time.Second), Renewed},
		"a resent claim":       {claimOf("a", 2), Reclaimed},
		"a cancel":             {Command{Kind: KindRevoke, Key: "a", Claim: claim}, NotCurrent},
		"an undelivered grant": {Command{Kind: KindRevoke, Key: "a", Token: 1, Attempt: 1}, NotCurrent},
		"a release":            {Command{Kind: KindRelease, Key: "a", Token: 1}, Released},
		"an admin":             {Command{Kind: KindRevoke, Key: "a", Token: 1}, Released},
	} {
		t.Run(name, func(t *testing.T) {
			m := machineAt(t, ReserveLevel)
			m.Hash()
			wantStatus(t, m, c.want, claimOf("a", 1), reserveOf("a", 1, time.Hour), c.command)
			m = viaSnapshot(t, m)
			passTo(m, time.Hour-1)
			g, held := m.Current("a")
			if held == (c.want == Released) || g.Reserved != held || g.Lease >= time.Hour {
				t.Fatalf("got %+v", g)
			}
			passTo(m, time.Hour)
			if m.Len() != 0 {
				t.Error("it has outlasted its end")
			}
		})
	}
}

func TestOnlyACurrentExclusiveLockOutsideAJobCanBeReserved(t *testing.T) {
	shared := claimOf("a", 1)
	shared.Kind, shared.Options = KindHold, &Options{Share: Share{Slots: 2}}
	wantStatus(t, machineAt(t, Level), Refused, shared, reserveOf("a", 1, time.Hour))
	wantStatus(t, machineAt(t, Level), Refused, hourly("a", 1), reserveOf("a", 1, time.Hour))
	wantStatus(t, machineAt(t, Level), NotCurrent, grantOfKey("a"), reserveOf("a", 2, time.Hour))
	wantStatus(t, machineAt(t, Level), Renewed, grantOfKey("a"), reserveOf("a", 1, time.Hour))

	betweenRuns := machineAt(t, Level)
	statuses(betweenRuns, hourly("a", 1), Command{Kind: KindRelease, Key: "a", Token: 1})
	wantStatus(t, betweenRuns, Renewed, grantOfKey("a"), reserveOf("a", 2, time.Hour))
}

func TestAReleasedReservationKeepsItsMinimum(t *testing.T) {
	m, claim := machineAt(t, Level), claimOf("a", 1)
	claim.Cooldown = time.Minute
	statuses(m, claim, reserveOf("a", 1, time.Hour), Command{Kind: KindRelease, Key: "a", Token: 1})
	if g, _ := viaSnapshot(t, m).Current("a"); !g.Cooling || g.Reserved || g.Deadline != time.Minute {
		t.Errorf("got %+v", g)
	}
}

func TestAReservationIsRenewedOnlyAfterAGracePeriod(t *testing.T) {
	for _, recovery := range []Recovery{CrashRecovery(time.Minute), {Grace: time.Minute, Jump: TokenJump}} {
		m := machineAt(t, Level)
		statuses(m, grantOfKey("a"), reserveOf("a", 1, time.Hour))
		m.Apply(&Entry{First: 2, Commands: []Command{{Kind: KindRecover, Recovery: &recovery}}}, &Outcome{})
		renewal := Command{Kind: KindRenew, Key: "a", Token: 1, Lease: time.Second}
		for _, c := range []Command{renewal, reserveOf("a", 1, time.Hour), reserveOf("forgotten", 2, time.Hour)} {
			wantStatus(t, m, InGracePeriod, c)
		}
		passTo(m, time.Minute)
		wantStatus(t, m, Renewed, renewal)
		wantStatus(t, m, Renewed, reserveOf("a", 1, time.Hour))
	}
}

func TestFormatsOfReservationsAndLateSuccessesAreStable(t *testing.T) {
	entry := Entry{Epoch: 1, Elapsed: time.Minute, Commands: []Command{
		grantOfKey("reserved"), reserveOf("reserved", 2, time.Hour), inTime(1, Succeeded),
	}}
	m := startedAt(1, hourly("a", 1))
	m.Apply(&entry, &Outcome{})
	files := map[string][]byte{"entry_v12.hex": AppendEntry(nil, &entry), "snapshot_v12.hex": encoded(t, m)}
	for name, got := range files {
		if !bytes.Equal(got, golden(t, name)) {
			t.Errorf("%s: got %x", name, got)
		}
	}

	var read Entry
	err := DecodeEntry(golden(t, "entry_v12.hex"), &read)
	if err != nil || !reflect.DeepEqual(read, entry) {
		t.Errorf("got %+v and %v", read, err)
	}
	stored := decoded(t, golden(t, "snapshot_v12.hex"))
	g, _ := stored.Current("reserved")
	if !g.Reserved || !stored.Job("a").LastSuccess.Late {
		t.Errorf("got %+v and %+v", g, stored.Job("a"))
	}
}
