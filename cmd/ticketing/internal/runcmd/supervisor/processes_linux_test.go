package supervisor

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"

	"golang.org/x/sys/unix"
)

func TestParseStat(t *testing.T) {
	const rest = " 0 -1 4194560 1 2 3 4 5 6 7 8 20 0 1 0 12345 0 0"
	for _, c := range []struct {
		name, stat string
		want       process
		ok         bool
	}{
		{"plain", "42 (sleep) S 7 6 5" + rest, process{42, 7, 6, 5, false}, true},
		{"parentheses and spaces in the name", "42 (a) R 1 1 1 (b) S 7 6 5" + rest, process{42, 7, 6, 5, false}, true},
		{"zombie", "42 (sleep) Z 7 6 5" + rest, process{42, 7, 6, 5, true}, true},
		{"first thread ended, others are running", "42 (java) Z 7 6 5 0 -1 4194560 1 2 3 4 5 6 7 8 20 0 9 0 12345 0 0", process{42, 7, 6, 5, false}, true},
		{"incomplete", "42 (sleep) S 7", process{}, false},
		{"empty", "", process{}, false},
	} {
		if got, ok := parseStat(42, []byte(c.stat)); got != c.want || ok != c.ok {
			t.Errorf("%s: got %+v, %v, want %+v, %v", c.name, got, ok, c.want, c.ok)
		}
	}
}

func FuzzParseStat(f *testing.F) {
	f.Add([]byte("42 (sleep) S 7 6 5 0 -1 4194560 1 2 3 4 5 6 7 8 20 0 1 0 12345 0 0"))
	f.Add([]byte(")"))
	f.Fuzz(func(t *testing.T, stat []byte) { parseStat(42, stat) })
}

func TestKin(t *testing.T) {
	all := map[int]process{
		1:  {pid: 1, parent: 0},
		10: {pid: 10, parent: 1},
		11: {pid: 11, parent: 10},
		12: {pid: 12, parent: 11},
		13: {pid: 13, parent: 1},
		20: {pid: 20, parent: 21},
		21: {pid: 21, parent: 20}, // a cycle, which can appear if processes change during the scan
		30: {pid: 30, parent: 99}, // its parent has ended
	}
	for pid, want := range map[int]kinship{10: stranger, 11: descendant, 12: descendant, 13: stranger, 20: stranger, 30: unknown} {
		if got := kin(all, all[pid], 10); got != want {
			t.Errorf("relation of process %d to 10: got %v, want %v", pid, got, want)
		}
	}
}

// Without free file descriptors, /proc can't be read. The scan must not report that no process is left.
func TestFailedScanIsNotEmpty(t *testing.T) {
	var limit unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_NOFILE, &limit); err != nil {
		t.Fatal(err)
	}
	none := limit
	none.Cur = 0
	if err := unix.Setrlimit(unix.RLIMIT_NOFILE, &none); err != nil {
		t.Fatal(err)
	}
	seen := (&family{}).scan()
	if err := unix.Setrlimit(unix.RLIMIT_NOFILE, &limit); err != nil {
		t.Fatal(err)
	}
	if seen.whole || seen.empty() {
		t.Error("without file descriptors: the scan counts as complete")
	}
	if !(&family{}).scan().whole {
		t.Error("with file descriptors: the scan is incomplete")
	}
}

// A family is killed by its process groups, so that no fork escapes. Groups with other members are
// excluded.
func TestPickFindsTheFamily(t *testing.T) {
	const self, session = 10, 5
	all := map[int]process{}
	for _, p := range []process{
		{10, 5, 9, session, false},   // run itself
		{11, 10, 11, session, false}, // the guard
		{12, 11, 12, session, false},
		{13, 12, 13, session, false}, // in its own group
		{14, 12, 9, session, false},  // moved to run's group
		{15, 12, 30, session, false}, // moved to the group of an unrelated process
		{16, 12, 16, 16, false},      // in its own session
		{17, 1, 12, session, false},  // in the command's group, but not a descendant
		{18, 10, 12, session, true},
		{19, 10, 19, 19, true},      // a daemon that has ended
		{20, 12, 12, session, true}, // its parent must reap it
		{21, 11, 21, 21, false},     // a daemon
		{23, 11, 19, 19, false},     // a daemon whose session has no leader
		{24, 10, 9, session, false}, // older than the job
		{30, 5, 30, session, false},
		{22, 98, 13, session, false}, // its parent ended during the scan
		{5, 1, 5, session, false},
		{1, 0, 1, 1, false},
	} {
		all[p.pid] = p
	}
	f := family{group: 12, guard: 11, inherited: map[int]bool{9: true}}
	if got, want := slices.Sorted(slices.Values(f.pick(all, true, self).pids())), []int{12, 13, 14, 15, 16, 17, 21, 23}; !slices.Equal(got, want) {
		t.Errorf("with daemons: got %v, want %v", got, want)
	}
	f.sessions = map[int]bool{session: true}
	seen := f.pick(all, true, self)
	if got, want := slices.Sorted(slices.Values(seen.pids())), []int{12, 13, 14, 15, 16, 17}; !slices.Equal(got, want) {
		t.Errorf("without daemons: got %v, want %v", got, want)
	}
	if !slices.Equal(seen.orphans, []process{all[23]}) || !seen.counted {
		t.Errorf("orphans: got %v, counted %v, want 23, true", seen.orphans, seen.counted)
	}
	for group, want := range map[int]bool{9: true, 30: true, 11: true, 12: false, 13: false} {
		if seen.shared[group] != want {
			t.Errorf("group %d shared: got %v, want %v", group, seen.shared[group], want)
		}
	}
}

// A zombie of the session may have started processes that the scan missed. The zombie of a daemon doesn't
// matter, because run doesn't end its children anyway.
func TestZombieOfTheSessionCounts(t *testing.T) {
	f := family{group: 12, sessions: map[int]bool{5: true}}
	self := process{10, 5, 9, 5, false}
	if f.pick(map[int]process{10: self, 18: {18, 10, 12, 5, true}}, true, 10).empty() {
		t.Error("the scan is empty despite a zombie of the session")
	}
	if !f.pick(map[int]process{10: self, 19: {19, 10, 19, 19, true}}, true, 10).empty() {
		t.Error("the scan is not empty because of a daemon's zombie")
	}
}

// Kernel threads, init, and processes whose session began outside the PID namespace have session and group
// 0. They must not match a family whose group is unknown, which is also 0.
func TestUnknownGroupMatchesNoProcess(t *testing.T) {
	all := map[int]process{
		1:  {1, 0, 0, 0, false},
		2:  {2, 0, 0, 0, false},
		10: {10, 1, 0, 0, false},
		30: {30, 1, 0, 0, false},
	}
	if seen := (&family{}).pick(all, true, 10); !seen.empty() {
		t.Errorf("running: got %v, want none", seen.pids())
	}
}

// If the kernel lists the children of each process, readBelow doesn't read unrelated processes.
func TestReadBelowFollowsTheListsOfChildren(t *testing.T) {
	proc := t.TempDir()
	put := func(pid, parent, group int, children ...string) {
		for i, list := range children {
			folder := filepath.Join(proc, strconv.Itoa(pid), "task", strconv.Itoa(pid+1000*i))
			if err := os.MkdirAll(folder, 0o700); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(filepath.Join(folder, "children"), []byte(list), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		stat := fmt.Sprintf("%d (x) S %d %d 5 0 -1 4194560 1 2 3 4 5 6 7 8 20 0 1 0 12345 0 0", pid, parent, group)
		if err := os.WriteFile(filepath.Join(proc, strconv.Itoa(pid), "stat"), []byte(stat), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	put(10, 5, 9, "11 ", "12 13 ") // two threads
	put(11, 10, 11, "")
	put(12, 10, 12, "14 99 ") // 99 has ended
	put(13, 10, 30, "")       // in a group that another process may have created
	put(14, 12, 12, "10 ")    // a cycle, which can appear if processes change during the scan
	put(40, 1, 40, "")
	below, ok := readBelow(proc, 10)
	pids := slices.Sorted(maps.Keys(below))
	if want := []int{10, 11, 12, 13, 14}; !ok || !slices.Equal(pids, want) {
		t.Fatalf("got %v, %v, want %v", pids, ok, want)
	}
	f := family{group: 12}
	if f.knows(below, f.pick(below, false, 10)) {
		t.Error("the group of process 13 counts as created by the family")
	}
	delete(below, 13)
	seen := f.pick(below, false, 10)
	if !f.knows(below, seen) || len(seen.running) != 3 {
		t.Errorf("got %+v, want three running processes in known groups", seen)
	}
	if seen.empty() || f.pick(map[int]process{}, false, 10).empty() {
		t.Error("a scan of the lists of children counts as proof that no process is left")
	}
	if _, ok := readBelow(t.TempDir(), 10); ok {
		t.Error("readBelow succeeded without a readable process")
	}
}

func TestParentsAreSignalledBeforeTheirChildren(t *testing.T) {
	all, want := map[int]process{10: {pid: 10}}, []int{90, 20, 70, 30, 50, 40}
	parent := 10
	for _, pid := range want {
		all[pid], parent = process{pid: pid, parent: parent}, pid
	}
	if got := (&family{}).pick(all, true, 10).pids(); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
