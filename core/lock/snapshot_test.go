package lock

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"math"
	"strings"
	"sync"
	"testing"
	"testing/iotest"
	"time"

	"github.com/ticketing-io/ticketing/core/internal/due"
)

// testMachine returns a machine whose state has no zero parts.
func testMachine(t testing.TB) *Machine {
	t.Helper()
	m := New()
	var out Outcome
	e := testEntry()
	m.Apply(&e, &out)
	m.Apply(&Entry{Epoch: 1, Elapsed: 100 * time.Second}, &out)
	m.Recover(250 * time.Second)
	return m
}

// Later versions must read this format, and write it while the level is 1.
func TestSnapshotFormatIsStable(t *testing.T) {
	want := golden(t, "snapshot_v1.hex")
	m := testMachine(t)
	if got := encoded(t, m); !bytes.Equal(got, want) {
		t.Errorf("snapshot: got\n%x, want\n%x", got, want)
	}
	if Digest(decoded(t, want)) != Digest(m) {
		t.Error("the machine from the snapshot has a different digest")
	}
	sum := Digest(m)
	if !bytes.HasSuffix(want, sum[:]) {
		t.Error("the digest is not the checksum of the snapshot")
	}
}

// The digest must depend only on the entries. Snapshots in between and the order of maps
// must not change it.
func TestDigestDependsOnlyOnEntries(t *testing.T) {
	entries := make([]Entry, 40)
	for i := range entries {
		e := &entries[i]
		*e = Entry{Epoch: 1, Elapsed: time.Duration(i) * time.Second}
		if i == 0 {
			e.First = 1
		}
		for j := range 20 {
			e.Commands = append(e.Commands,
				Command{Kind: KindGrant, Key: fmt.Sprint("k", i*j%97), Lease: time.Duration(1+j%7) * time.Second},
				Command{Kind: KindRelease, Key: fmt.Sprint("k", j), Token: uint64(i * j)},
				Command{Kind: KindRenew, Key: fmt.Sprint("k", j), Token: uint64(i + j), Lease: 3 * time.Second},
				Command{Kind: KindMember, Member: &Member{ID: fmt.Sprint("n", i*j%11), Removed: j%5 == 4}})
		}
	}
	straight := New()
	digests := make([][32]byte, len(entries))
	var out Outcome
	for i := range entries {
		straight.Apply(&entries[i], &out)
		digests[i] = Digest(straight)
		if i > 0 && digests[i] == digests[i-1] {
			t.Fatalf("entry %d did not change the digest", i)
		}
	}
	for from := range entries {
		m := New()
		for i := range entries {
			if i == from {
				m = decoded(t, encoded(t, m))
			}
			m.Apply(&entries[i], &out)
			if Digest(m) != digests[i] {
				t.Fatalf("the digest after entry %d differs if the replica starts from a snapshot before entry %d", i, from)
			}
		}
	}
}

func TestSnapshotIsImmutable(t *testing.T) {
	m := testMachine(t)
	want := encoded(t, m)
	s := m.Snapshot()
	var out Outcome
	m.Apply(&Entry{Epoch: 1, Elapsed: time.Hour, Commands: []Command{
		{Kind: KindRenew, Key: "order-42", Token: 1_700_000_000_000_000, Lease: time.Second},
		{Kind: KindGrant, Key: "new", Lease: time.Second},
		{Kind: KindMember, Member: &Member{ID: "n1", Removed: true}},
		{Kind: KindMember, Member: &Member{ID: "n0"}},
	}}, &out)
	m.Recover(0)
	for range 2 {
		var b bytes.Buffer
		if _, err := s.WriteTo(&b); err != nil || !bytes.Equal(b.Bytes(), want) {
			t.Errorf("later entries changed the snapshot, or writing it failed: %v", err)
		}
	}
}

// Read rejects a truncated file, a file with trailing data, and any flipped bit.
func TestReadRejectsDamagedSnapshots(t *testing.T) {
	good := encoded(t, testMachine(t))
	version := len(snapshotMagic)
	rejects := func(what string, b []byte, want error) {
		t.Helper()
		if m, err := Read(bytes.NewReader(b)); m != nil || !errors.Is(err, want) {
			t.Errorf("%s: got error %v, want %v", what, err, want)
		}
	}
	for n := range good {
		rejects(fmt.Sprintf("truncated to %d bytes", n), good[:n], ErrCorrupt)
	}
	rejects("one extra byte", append(bytes.Clone(good), 0), ErrCorrupt)
	for i := range good {
		for bit := range 8 {
			b := bytes.Clone(good)
			b[i] ^= 1 << bit
			want := ErrCorrupt
			if i == version && b[i] > Level {
				want = ErrTooNew
			}
			rejects(fmt.Sprintf("bit %d of byte %d flipped", bit, i), b, want)
		}
	}
}

// Read checks the state too, even if the checksum is right.
func TestReadRejectsImpossibleStates(t *testing.T) {
	grant := func(key string, token uint64) Grant {
		return Grant{Key: key, Token: token, Since: time.Second, Deadline: 11 * time.Second, Lease: 10 * time.Second}
	}
	ids := func(n int) (list []string) {
		for i := range n {
			list = append(list, fmt.Sprintf("id%03d", i))
		}
		return list
	}
	for name, c := range map[string]struct {
		change func(s *Snapshot, g []Grant)
		want   error
	}{
		"a valid state":              {func(*Snapshot, []Grant) {}, nil},
		"level 0":                    {func(s *Snapshot, _ []Grant) { s.level = 0 }, ErrCorrupt},
		"a later level":              {func(s *Snapshot, _ []Grant) { s.level = Level + 1 }, ErrTooNew},
		"a grace period over":        {func(s *Snapshot, _ []Grant) { s.clock.graceEnd = s.clock.now }, ErrCorrupt},
		"an endless grace period":    {func(s *Snapshot, _ []Grant) { s.clock.graceEnd = maxTime }, ErrCorrupt},
		"a time near the end":        {func(s *Snapshot, _ []Grant) { s.clock.now, s.clock.graceEnd = math.MaxInt64, 0 }, ErrCorrupt},
		"more skipped than the last": {func(s *Snapshot, _ []Grant) { s.tokens.skipped = s.tokens.last + 1 }, ErrCorrupt},
		"tokens before an epoch":     {func(s *Snapshot, _ []Grant) { s.tokens.seeded = false }, ErrCorrupt},
		"grants but none counted":    {func(s *Snapshot, _ []Grant) { s.tokens.granted = false }, ErrCorrupt},
		"a token not granted yet":    {func(s *Snapshot, g []Grant) { g[0].Token = s.tokens.last + 1 }, ErrCorrupt},
		"token 0":                    {func(_ *Snapshot, g []Grant) { g[0].Token = 0 }, ErrCorrupt},
		"a duplicate token":          {func(_ *Snapshot, g []Grant) { g[1].Token = g[0].Token }, ErrCorrupt},
		"a duplicate key":            {func(_ *Snapshot, g []Grant) { g[1].Key = g[0].Key }, ErrCorrupt},
		"a grant in the future":      {func(s *Snapshot, g []Grant) { renew(&g[1], s.clock.now+1, g[1].Lease) }, ErrCorrupt},
		"times out of order":         {func(_ *Snapshot, g []Grant) { g[1].Since, g[1].Deadline = 0, g[1].Lease }, ErrCorrupt},
		"a grant that ends early":    {func(_ *Snapshot, g []Grant) { g[0].Deadline-- }, ErrCorrupt},
		"a grant that ends late":     {func(_ *Snapshot, g []Grant) { g[0].Deadline++ }, ErrCorrupt},
		"a renewed grant":            {func(_ *Snapshot, g []Grant) { renew(&g[0], g[0].Since, time.Hour) }, nil},
		"a renewal that ends early":  {func(_ *Snapshot, g []Grant) { renew(&g[0], g[0].Since, g[0].Lease-1) }, ErrCorrupt},
		"an endless renewal":         {func(s *Snapshot, g []Grant) { renew(&g[0], g[0].Since, s.clock.now+maxLease) }, ErrCorrupt},
		"a member without id":        {func(s *Snapshot, _ []Grant) { s.members.current[0].ID = "" }, ErrCorrupt},
		"a member too long":          {func(s *Snapshot, _ []Grant) { s.members.current[0].Admin = strings.Repeat("a", MaxMemberText+1) }, ErrCorrupt},
		"a member out of order":      {func(s *Snapshot, _ []Grant) { s.members.current = append(s.members.current, Member{ID: "a"}) }, ErrCorrupt},
		"a member twice":             {func(s *Snapshot, _ []Grant) { s.members.current = append(s.members.current, s.members.current[0]) }, ErrCorrupt},
		"a removed current member":   {func(s *Snapshot, _ []Grant) { s.members.current[0].Removed = true }, ErrCorrupt},
		"a member also removed":      {func(s *Snapshot, _ []Grant) { s.members.removed = append(s.members.removed, "n1") }, ErrCorrupt},
		"an id removed twice":        {func(s *Snapshot, _ []Grant) { s.members.removed = append(s.members.removed, s.members.removed[0]) }, ErrCorrupt},
		"an empty id removed":        {func(s *Snapshot, _ []Grant) { s.members.removed[0] = "" }, ErrCorrupt},
		"too many removed ids":       {func(s *Snapshot, _ []Grant) { s.members.removed = ids(MaxRemoved + 1) }, ErrCorrupt},
		"the most removed ids":       {func(s *Snapshot, _ []Grant) { s.members.removed = ids(MaxRemoved) }, nil},
		"too many members": {func(s *Snapshot, _ []Grant) {
			s.members.current = nil
			for _, id := range ids(MaxMembers + 1) {
				s.members.current = append(s.members.current, Member{ID: id})
			}
		}, ErrCorrupt},
	} {
		t.Run(name, func(t *testing.T) {
			s := testMachine(t).Snapshot()
			grants := []Grant{grant("a", 1_700_000_000_000_000), grant("b", 1_700_000_000_000_001)}
			c.change(s, grants)
			s.grants = imported(grants)
			var b bytes.Buffer
			if _, err := s.WriteTo(&b); err != nil {
				t.Fatal(err)
			}
			if m, err := Read(&b); !errors.Is(err, c.want) || (m == nil) != (c.want != nil) {
				t.Errorf("got error %v, want %v", err, c.want)
			}
		})
	}
}

// renew turns g into a grant made at since that was renewed once and expires after left.
func renew(g *Grant, since, left time.Duration) {
	g.Since, g.Deadline, g.Renewals = since, since+left, 1
}

// imported converts grants to the machine's type.
func imported(list []Grant) []*grant {
	var q due.Queue[*grant]
	var all []*grant
	for _, g := range list {
		in := &grant{key: g.Key, owner: g.Owner, holder: g.Holder, since: g.Since, lease: g.Lease, renewals: g.Renewals}
		q.Add(in, g.Deadline, g.Token)
		all = append(all, in)
	}
	return all
}

// Run with -race, this also finds unsynchronized accesses.
func TestSnapshotIsWrittenWhileEntriesAreApplied(t *testing.T) {
	m := startedMachine(t, 1)
	var out Outcome
	e := Entry{Epoch: 1}
	for i := range 500 {
		e.Commands = append(e.Commands, Command{Kind: KindGrant, Key: fmt.Sprint("k", i), Lease: time.Duration(1+i%10) * time.Second})
	}
	m.Apply(&e, &out)
	for i, r := range out.Results {
		e.Commands = append(e.Commands, Command{Kind: KindRenew, Key: e.Commands[i].Key, Token: r.Token, Lease: 10 * time.Second})
	}
	want := encoded(t, m)
	s := m.Snapshot()
	var written bytes.Buffer
	var wg sync.WaitGroup
	wg.Go(func() { _, _ = s.WriteTo(&written) })
	for range 20 {
		e.Elapsed += time.Second
		m.Apply(&e, &out)
	}
	wg.Wait()
	if !bytes.Equal(written.Bytes(), want) {
		t.Error("the snapshot contains later changes")
	}
}

// Errors of the reader and the writer are returned, and don't match ErrCorrupt.
func TestSnapshotReturnsReaderAndWriterErrors(t *testing.T) {
	m := testMachine(t)
	good := encoded(t, m)
	fault := errors.New("I/O error")
	for n := range len(good) + 1 {
		_, err := Read(io.MultiReader(bytes.NewReader(good[:n]), iotest.ErrReader(fault)))
		if !errors.Is(err, fault) || errors.Is(err, ErrCorrupt) {
			t.Errorf("reader that fails after %d bytes: got %v, want %v", n, err, fault)
		}
	}
	if _, err := Read(iotest.OneByteReader(bytes.NewReader(good))); err != nil {
		t.Errorf("reading byte by byte: %v", err)
	}
	if _, err := m.Snapshot().WriteTo(failingWriter{fault}); !errors.Is(err, fault) {
		t.Errorf("failing writer: got %v, want %v", err, fault)
	}
}

type failingWriter struct{ err error }

func (w failingWriter) Write([]byte) (int, error) { return 0, w.err }

// A file that claims a million grants must not make Read allocate memory for them.
func TestReadIgnoresClaimedCounts(t *testing.T) {
	s := New().Snapshot()
	head := s.appendHead(nil)
	copy(head[len(head)-4:], "\x00\x10\x00\x00")
	var err error
	if n := allocated(func() { _, err = Read(bytes.NewReader(head)) }); n > 256<<10 || !errors.Is(err, ErrCorrupt) {
		t.Errorf("allocated %d bytes, error %v, want at most 256 KiB and %v", n, err, ErrCorrupt)
	}
}

// Read never panics, with or without a valid checksum. A machine that it returns is valid,
// and its snapshot has the same bytes.
func FuzzRead(f *testing.F) {
	newest := New()
	newest.Apply(&jobEntry, &Outcome{})
	statuses(newest, sharing("s", 2), sharing("s", 3))
	planned := New()
	planned.Apply(&planEntry, &Outcome{})
	paused := New()
	paused.Apply(pauseEntry(), &Outcome{})
	for _, m := range []*Machine{testMachine(f), startedMachine(f, 1), New(), newest, planned, paused} {
		b := encoded(f, m)
		f.Add(b[:len(b)-sha256.Size])
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		sum := sha256.Sum256(body)
		whole := append(bytes.Clone(body), sum[:]...)
		for _, src := range [][]byte{body, whole} {
			m, err := Read(bytes.NewReader(src))
			switch {
			case err == nil:
				if err := m.check(); err != nil {
					t.Error(err)
				}
				if again := encoded(t, m); !bytes.Equal(again, src) {
					t.Errorf("written again: got %x, want %x", again, src)
				}
				e := testEntry()
				m.Apply(&e, &Outcome{})
				decoded(t, encoded(t, m))
			case !errors.Is(err, ErrCorrupt) && !errors.Is(err, ErrTooNew):
				t.Errorf("got error %v, want ErrCorrupt or ErrTooNew", err)
			}
		}
	})
}
