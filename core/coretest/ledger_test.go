package coretest

import (
	"bytes"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/lock"
)

func newTestLedger() *Ledger {
	return NewLedger(NewHistory(), func(uint64, []byte) error { return nil })
}

// A leader can take a snapshot before its first command.
func TestTheEmptyStateIsOneThatTheClusterWasIn(t *testing.T) {
	l, m := newTestLedger(), lock.New()
	var empty, other bytes.Buffer
	if _, err := m.Snapshot().WriteTo(&empty); err != nil {
		t.Fatal(err)
	}
	e, out := &lock.Entry{First: 1}, &lock.Outcome{}
	m.Apply(e, out)
	l.stored.note(&raft.Log{Index: 3, Data: lock.AppendEntry(nil, e)})
	l.Applied("n1", 3, e, out)

	l.Saved("n1", 2, empty.Bytes())
	l.Restored("n2", lock.New())
	if err := l.Err(); err != nil {
		t.Fatal(err)
	}
	if _, err := m.Snapshot().WriteTo(&other); err != nil {
		t.Fatal(err)
	}
	l.Saved("n1", 2, other.Bytes())
	if l.Err() == nil {
		t.Error("a snapshot from before the first command has passed with a later state")
	}
}

// After a recovery in a partition, both sides can grant one token. Only one client may receive it.
func TestOnlyOneClientReceivesATokenAfterAFork(t *testing.T) {
	const token = 7
	for _, c := range []struct {
		first, second Outcome
		valid         bool
	}{{Unknown, Granted, true}, {Granted, Unknown, true}, {Granted, Granted, false}} {
		l := newTestLedger()
		l.fork(false)
		for term, outcome := range []Outcome{c.first, c.second} {
			o := &Operation{Key: "k", Lease: time.Second}
			l.history.Begin(o)
			if outcome == Unknown {
				l.history.End(o, Unknown, 0)
			}
			e := &lock.Entry{Commands: []lock.Command{{Kind: lock.KindGrant, Key: o.Key, Owner: o.Owner, Lease: o.Lease}}}
			l.Applied("n1", 3, e, &lock.Outcome{Term: uint64(term), Results: []lock.Result{{Status: lock.Granted, Token: token}}})
			l.history.End(o, outcome, token)
		}
		if err := checkGrants(l.history.Operations(), l.Grants()); (err == nil) != c.valid {
			t.Errorf("%v, then %v: got %v", c.first, c.second, err)
		}
	}
}
