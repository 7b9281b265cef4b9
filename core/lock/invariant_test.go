package lock

import (
	"bytes"
	"fmt"
	"testing"
)

// check verifies the invariants of the machine: the table, the heap of deadlines and the
// list by age contain the same grants, every token was granted, and an active grace period
// ends later than now.
func (m *Machine) check() error {
	rows := 0
	for _, n := range m.Rows() {
		rows += n
	}
	if m.leases.Len() != rows {
		return fmt.Errorf("%d deadlines in the heap, but %d grants in the table", m.leases.Len(), rows)
	}
	if until, grace := m.GraceUntil(); grace && until <= m.Now() {
		return fmt.Errorf("the grace period ends at %v, but the time is %v", until, m.Now())
	}
	if err := m.checkAges(); err != nil {
		return err
	}
	tokens := make(map[uint64]string)
	for key, g := range m.grants {
		switch other, twice := tokens[g.token()]; {
		case g.key != key:
			return fmt.Errorf("the grant of %q is stored under %q", g.key, key)
		case !g.Queued():
			return fmt.Errorf("the grant of %q has no deadline in the heap", key)
		case g.token() == 0 || m.NextToken() != 0 && g.token() >= m.NextToken():
			return fmt.Errorf("%q has token %d, but the next token is %d", key, g.token(), m.NextToken())
		case twice:
			return fmt.Errorf("%q and %q both have token %d", key, other, g.token())
		}
		tokens[g.token()] = key
		if next, _ := m.leases.Next(); g.DueAt() < next {
			return fmt.Errorf("the grant of %q expires at %v, before the first deadline %v", key, g.DueAt(), next)
		}
	}
	return nil
}

func (m *Machine) checkAges() error {
	n := 0
	var before *grant
	for g := m.ages.oldest; g != nil; before, g = g, g.newer {
		n++
		switch {
		case m.find(m.grants[g.key], g.token(), Claim{}) != g:
			return fmt.Errorf("the list by age has a grant of %q that is not in the table", g.key)
		case g.older != before:
			return fmt.Errorf("the list by age is broken at %q", g.key)
		case before != nil && (before.token() >= g.token() || before.since > g.since):
			return fmt.Errorf("the grant of %q is listed before that of %q", before.key, g.key)
		}
	}
	if n+m.cooldowns.ends.Len() != m.Len() || m.ages.newest != before {
		return fmt.Errorf("%d grants in the list by age, %d in the table", n, m.Len())
	}
	return nil
}

type fataler interface {
	Helper()
	Fatalf(format string, args ...any)
}

// encoded returns the machine's snapshot.
func encoded(t fataler, m *Machine) []byte {
	t.Helper()
	var b bytes.Buffer
	if n, err := m.Snapshot().WriteTo(&b); err != nil || n != int64(b.Len()) {
		t.Fatalf("WriteTo returned %d, %v after writing %d bytes", n, err, b.Len())
	}
	return b.Bytes()
}

// decoded returns the machine from a snapshot.
func decoded(t fataler, snapshot []byte) *Machine {
	t.Helper()
	m, err := Read(bytes.NewReader(snapshot))
	if err != nil {
		t.Fatalf("%v", err)
	}
	return m
}

// startedMachine returns a machine in its first epoch.
func startedMachine(t testing.TB, first uint64) *Machine {
	t.Helper()
	m := New()
	var out Outcome
	m.Apply(&Entry{First: first}, &out)
	if out.Epoch != 1 {
		t.Fatalf("first epoch: got number %d, want 1", out.Epoch)
	}
	return m
}
