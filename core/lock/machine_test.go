package lock

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"reflect"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"
)

// TestMachineMatchesNaiveModel applies random entries, restores and recoveries to the
// machine and to a naive model, and compares them. A replica that applies the decoded
// entries must always have the same state, even if it started from a snapshot. Tokens must
// only increase.
func TestMachineMatchesNaiveModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		first := rapid.SampledFrom([]uint64{1, 1000, math.MaxUint64 - 40}).Draw(t, "first")
		model, machine, replica := newNaive(), New(), New()
		file, fileModel := encoded(t, machine), model.clone()
		var out, other Outcome
		var read Entry
		var granted uint64 // the highest token
		digests := map[uint64][32]byte{}

		t.Repeat(map[string]func(*rapid.T){
			"apply": func(t *rapid.T) {
				e := drawEntry(t, machine, first)
				machine.Apply(&e, &out)
				if err := DecodeEntry(AppendEntry(nil, &e), &read); err != nil || !reflect.DeepEqual(withoutNil(&read), withoutNil(&e)) {
					t.Fatalf("decoded entry: got %+v, %v, want %+v", read, err, e)
				}
				replica.Apply(&read, &other)

				want := model.apply(&e)
				if !deepEqual(out.Results, want) || out.Epoch != uint64(len(model.epochs)) {
					t.Fatalf("got epoch %d, results %v, want epoch %d, results %v", out.Epoch, out.Results, len(model.epochs), want)
				}
				if err := model.report(out.Ended, len(e.Commands)); err != nil {
					t.Fatal(err)
				}
				if !deepEqual(out.Results, other.Results) || !deepEqual(out.Ended, other.Ended) {
					t.Fatalf("replicas differ:\n%v\n%v", out, other)
				}
				for _, r := range out.Results {
					if r.Status == Granted && r.Token <= granted {
						t.Fatalf("token %d was granted after %d", r.Token, granted)
					}
					granted = max(granted, r.Token)
				}
			},
			"start a new replica from a snapshot": func(t *rapid.T) {
				replica = decoded(t, encoded(t, machine))
			},
			"save to a file": func(t *rapid.T) {
				file, fileModel = encoded(t, machine), model.clone()
			},
			"restore the file": func(t *rapid.T) {
				machine.Adopt(decoded(t, file))
				replica.Adopt(decoded(t, file))
				model.adopt(fileModel.clone())
			},
			"recover": func(t *rapid.T) {
				grace := time.Duration(rapid.IntRange(0, 3).Draw(t, "grace")) * time.Second
				machine.Recover(grace)
				replica.Recover(grace)
				model.recover(grace)
			},
			"": func(t *rapid.T) {
				if err := machine.check(); err != nil {
					t.Fatal(err)
				}
				if Digest(machine) != Digest(replica) {
					t.Fatal("the replica has a different digest")
				}
				if want := decoded(t, encoded(t, machine)).Hash(); machine.Hash() != want || replica.Hash() != want {
					t.Fatal("equal states have different hashes")
				}
				if digest, seen := digests[machine.Hash()]; seen && digest != Digest(machine) {
					t.Fatal("different states have the same hash")
				}
				digests[machine.Hash()] = Digest(machine)
				checkViews(t, machine, model)
			},
		})
	})
}

// deepEqual compares stops by their content.
func deepEqual[T any](a, b []T) bool {
	return slices.EqualFunc(a, b, func(x, y T) bool { return reflect.DeepEqual(x, y) })
}

func withoutNil(e *Entry) Entry {
	c := *e
	c.Commands = append([]Command{}, e.Commands...)
	return c
}

func checkViews(t *rapid.T, m *Machine, model *naive) {
	if m.Now() != model.now || m.Epoch() != uint64(len(model.epochs)) || m.Level() != model.level {
		t.Fatalf("got time %v, epoch %d, level %d, want %v, %d, %d", m.Now(), m.Epoch(), m.Level(), model.now, len(model.epochs), model.level)
	}
	if until, active := m.GraceUntil(); active != (model.grace > 0) || active && until != model.now+model.grace {
		t.Fatalf("grace period: got end %v, active %v, want %v after %v", until, active, model.grace, model.now)
	}
	next := model.token + 1
	if !model.seeded {
		next = 0
	}
	if m.NextToken() != next || m.Fresh() != model.fresh {
		t.Fatalf("got next token %d, fresh %v, want %d, %v", m.NextToken(), m.Fresh(), next, model.fresh)
	}
	if want := len(model.current) + len(model.ended); m.Len() != want || len(m.Grants()) != want {
		t.Fatalf("got %d grants in the table, want %d", m.Len(), want)
	}
	for _, key := range someKeys {
		g, ok := m.Current(key)
		if want, wantOK := model.current[key]; !reflect.DeepEqual(g, want) || ok != wantOK {
			t.Fatalf("current grant of %s: got %v, %v, want %v, %v", key, g, ok, want, wantOK)
		}
		if _, want := model.pauses[key]; m.Job(key).Paused() != want {
			t.Fatalf("%s is paused: got %v", key, !want)
		}
	}
	if !slices.Equal(m.Members(), model.list()) {
		t.Fatalf("got members %v, want %v", m.Members(), model.list())
	}
	checkNextDeadline(t, m, model)
	checkOldest(t, m, model)
}

func checkOldest(t *rapid.T, m *Machine, model *naive) {
	grants := slices.AppendSeq(slices.Collect(maps.Values(model.current)), maps.Values(model.ended))
	slices.SortFunc(grants, func(a, b Grant) int { return cmp.Compare(a.Token, b.Token) })
	var want []string
	for _, g := range grants {
		want = append(want, g.Key)
	}
	for _, limit := range []int{0, 1, 3, len(want) + 1} {
		if got := m.Oldest(limit); !slices.Equal(got, want[:min(limit, len(want))]) {
			t.Fatalf("%d oldest keys: got %v, want the first of %v", limit, got, want)
		}
	}
}

func checkNextDeadline(t *rapid.T, m *Machine, model *naive) {
	all := slices.Collect(maps.Values(model.pauses))
	if model.grace > 0 {
		all = append(all, model.now+model.grace)
	}
	for _, g := range slices.AppendSeq(slices.Collect(maps.Values(model.current)), maps.Values(model.ended)) {
		all = append(all, g.Deadline)
	}
	var want time.Duration
	if len(all) > 0 {
		want = slices.Min(all)
	}
	if next, ok := m.NextDeadline(); ok != (len(all) > 0) || next != want {
		t.Fatalf("next deadline: got %v, %v, want %v, %v", next, ok, want, len(all) > 0)
	}
}

var (
	someKeys    = []string{"a", "b", "c", "d", "many0", "many1", "many300"}
	someMembers = []string{"", "n1", "n2", "n3", "n4"}
)

// drawEntry draws an entry. It favors times at which a lease expires, or a nanosecond
// before. Some entries start an epoch, belong to an earlier or unknown one, or make more
// grants than one sweep removes.
func drawEntry(t *rapid.T, m *Machine, first uint64) Entry {
	e := Entry{Epoch: m.Epoch(), Elapsed: m.Elapsed()}
	if next, ok := m.NextDeadline(); ok && rapid.Bool().Draw(t, "at a deadline") {
		e.Elapsed += next - m.Now() - rapid.SampledFrom([]time.Duration{0, 1}).Draw(t, "before it")
	} else {
		e.Elapsed += time.Duration(rapid.Int64Range(-1, 4).Draw(t, "seconds")) * time.Second
	}
	e.Elapsed = max(e.Elapsed, 0)
	change := rapid.IntRange(0, 9).Draw(t, "epoch")
	if m.Epoch() == 0 && change < 5 { // nothing is granted before the first epoch
		change = 9
	}
	switch change {
	case 9, 8:
		e.First = first + rapid.Uint64Range(0, 20).Draw(t, "later")
		e.Elapsed = time.Duration(rapid.Int64Range(0, 1e12).Draw(t, "elapsed"))
	case 7:
		e.Epoch -= min(e.Epoch, 1)
	case 6:
		e.Epoch++
	}

	for _, key := range someKeys { // a random command seldom has the key and the token of a live grant
		if g, isHeld := m.Current(key); isHeld && rapid.IntRange(0, 3).Draw(t, "release") == 3 {
			e.Commands = append(e.Commands, Command{Kind: KindRelease, Key: key, Token: g.Token})
		}
	}
	for range rapid.IntRange(0, 5).Draw(t, "commands") {
		e.Commands = append(e.Commands, drawCommand(t, m))
	}
	if rapid.IntRange(0, 9).Draw(t, "many") == 9 {
		for i := range MaxEnded + 50 {
			e.Commands = append(e.Commands, Command{Kind: KindGrant, Key: fmt.Sprintf("many%d", i), Lease: time.Second})
		}
	}
	return e
}

func drawCommand(t *rapid.T, m *Machine) Command {
	key := rapid.SampledFrom(someKeys).Draw(t, "key")
	switch kind := rapid.IntRange(0, 13).Draw(t, "kind"); {
	case kind >= 10:
		return drawIntervention(t, m, key)
	case kind == 9:
		return Command{Kind: KindMember, Member: &Member{
			ID:      rapid.SampledFrom(someMembers).Draw(t, "id"),
			Client:  rapid.SampledFrom([]string{"", "host:5225"}).Draw(t, "client"),
			Admin:   rapid.SampledFrom([]string{"", "host:5280"}).Draw(t, "admin"),
			Removed: rapid.IntRange(0, 3).Draw(t, "removed") == 3,
		}}
	case kind == 8:
		return Command{Kind: KindLevel, Level: rapid.Uint32Range(0, Level).Draw(t, "level")}
	case kind >= 4:
		return Command{
			Kind: KindGrant, Key: key,
			Owner:  rapid.Uint64().Draw(t, "owner"),
			Lease:  time.Duration(rapid.Int64Range(1, 5).Draw(t, "lease")) * time.Second,
			Holder: rapid.SampledFrom([]Holder{{}, {Name: "cron"}, {Addr: "db1:999"}, {Name: "cron", Addr: "db1:999"}}).Draw(t, "holder"),
		}
	}
	c := Command{Kind: KindRelease, Key: key, Token: rapid.Uint64Range(0, 5).Draw(t, "token")}
	if rapid.Bool().Draw(t, "renew") {
		c.Kind = KindRenew
		c.Lease = time.Duration(rapid.Int64Range(1, 5).Draw(t, "lease")) * time.Second
	}
	if g, ok := m.grants[key]; ok && rapid.IntRange(0, 3).Draw(t, "exact token") > 0 {
		c.Token = g.token()
	}
	return c
}

// drawIntervention draws a command of PauseLevel.
func drawIntervention(t *rapid.T, m *Machine, key string) Command {
	d := time.Duration(rapid.IntRange(1, 5).Draw(t, "seconds")) * time.Second
	g, _ := m.Current(key)
	plain := Command{Kind: KindHold, Key: key, Lease: d, Stoppable: true}
	return rapid.SampledFrom([]Command{
		stoppable(advisory(key, d)), plain, stopping(key, g.Token, 0), stopping(key, g.Token, d), stopping(key, g.Token+1, d),
		pausing(key, d, d), {Kind: KindResume, Key: key, Wall: d},
	}).Draw(t, "intervention")
}

func TestUnknownCommandPanics(t *testing.T) {
	defer func() {
		if recover() == nil {
			t.Error("no panic")
		}
	}()
	New().Apply(&Entry{Commands: []Command{{Kind: 99}}}, &Outcome{})
}

// Whatever elapsed time the leaders report, the machine's time stops before it overflows,
// and a new lease still ends in the future.
func TestTimeNeverOverflows(t *testing.T) {
	m := startedMachine(t, 1)
	var out Outcome
	for range 4 {
		m.Apply(&Entry{First: 1}, &out)
		m.Apply(&Entry{Epoch: out.Epoch, Elapsed: math.MaxInt64}, &out)
	}
	m.Recover(math.MaxInt64)
	if until, active := m.GraceUntil(); !active || until <= m.Now() {
		t.Errorf("grace period: got end %v, active %v at time %v", until, active, m.Now())
	}
	m.Recover(0)
	m.Apply(&Entry{Epoch: out.Epoch, Commands: []Command{{Kind: KindGrant, Key: "a", Lease: maxLease}}}, &out)
	if g, ok := m.Current("a"); !ok || g.Deadline <= m.Now() {
		t.Errorf("got deadline %v, current %v at time %v", g.Deadline, ok, m.Now())
	}
	decoded(t, encoded(t, m))
}
