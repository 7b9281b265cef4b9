package replica

import (
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/lock"
)

// No later entry may be applied, because the replicas would differ.
func TestUnreadableEntryStopsTheNode(t *testing.T) {
	var broken error
	f := newFSM(nil, func(err error) { broken = err }, func() {})
	good := lock.AppendEntry(nil, &lock.Entry{First: 1, Commands: []lock.Command{{Kind: lock.KindGrant, Key: "k", Lease: time.Second}}})
	answers := f.ApplyBatch([]*raft.Log{{Index: 1, Data: []byte("x")}, {Index: 2, Data: good}})
	for i, a := range answers {
		if _, failed := a.(error); !failed {
			t.Errorf("entry %d: got %v, want an error", i+1, a)
		}
	}
	if broken == nil || f.machine.Len() != 0 {
		t.Errorf("got error %v and %d grants, want an error and no grants", broken, f.machine.Len())
	}
	if _, err := f.Snapshot(); err == nil {
		t.Error("a stopped node made a snapshot")
	}
}
