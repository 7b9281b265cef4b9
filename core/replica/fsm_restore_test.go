package replica

import (
	"bytes"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/lock"
)

// Without progress, a node with little processor time would begin its replay again and again.
func TestAdoptingABackupCountsAsProgress(t *testing.T) {
	const locks = 10_000
	saved := lock.New()
	saved.Apply(&lock.Entry{First: 1}, new(lock.Outcome))
	for i := range locks {
		grant := lock.Command{Kind: lock.KindGrant, Key: fmt.Sprintf("%0100d", i), Lease: time.Minute}
		saved.Apply(&lock.Entry{Epoch: 1, Commands: []lock.Command{grant}}, new(lock.Outcome))
	}
	var file bytes.Buffer
	if _, err := saved.Snapshot().WriteTo(&file); err != nil {
		t.Fatal(err)
	}

	f := newFSM(nil, func(err error) { t.Fatal(err) }, func() {})
	apply := func(first uint64, c lock.Command) {
		e := lock.Entry{First: first, Commands: []lock.Command{c}}
		f.Apply(&raft.Log{Index: f.applied.Load() + 1, Data: lock.AppendEntry(nil, &e)})
	}
	apply(0, lock.Command{Kind: lock.KindLevel, Level: lock.RecoveryLevel})
	for part := range slices.Chunk(file.Bytes(), lock.MaxPart) {
		apply(0, lock.Command{Kind: lock.KindStage, Part: string(part)})
	}
	before := f.progress.Load()
	apply(2, lock.Command{Kind: lock.KindRestore, Recovery: Timers{}.operatorRecovery(true)})
	if steps, held := f.progress.Load()-before, f.machine.Held(); steps < 10 || held != locks {
		t.Errorf("%d steps of progress, %d locks", steps, held)
	}
}
