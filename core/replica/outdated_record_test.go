package replica

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/lock"
)

// An older version would have begun a new term, so such an entry only shows that the record's writes have failed.
func TestLateEntryOfTheSameTermDoesNotReplaceTheRecord(t *testing.T) {
	began := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
	want := aliveRecord{Format: aliveFormat, At: began, Term: 3, Running: true, Longest: sampleLease}
	last := raft.Log{Term: want.Term, AppendedAt: began.Add(time.Hour)}
	got := want.afterStart(last.AppendedAt, last, true)
	want.InDoubt = true
	if got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestQuickRestartWritesASignOfLifeAtOnce(t *testing.T) {
	withAgingServer(t, func(s *agingServer) {
		s.order(lock.KindGrant, 0)
		time.Sleep(2 * aliveCheck)
		s.crash()
		s.startAfter(aliveInterval / 3)
		if got := readAliveRecord(aliveIn(s.options.DataDir)).At; !got.Equal(time.Now()) {
			s.t.Errorf("the last sign of life is %v old", time.Since(got))
		}
	})
}

// countedAliveNotes counts the writes of a record.
type countedAliveNotes struct {
	memoryNotes
	writes atomic.Int32
}

func (n *countedAliveNotes) Write(data []byte) error {
	n.writes.Add(1)
	return n.memoryNotes.Write(data)
}

func TestUnchangedRecordOrANewTermAloneIsNotWritten(t *testing.T) {
	withAgingServer(t, func(s *agingServer) {
		notes := new(countedAliveNotes)
		s.end(s.t)
		s.options.Alive = notes
		s.start()
		notes.writes.Store(0)

		s.alive.update(func(a *aliveRecord) { a.Term++ })
		noError(s.t, s.storeAlive(true))
		if got := notes.writes.Load(); got != 0 {
			s.t.Errorf("got %d writes for a new term, want none", got)
		}
		time.Sleep(aliveInterval + 2*aliveCheck)
		synctest.Wait()
		if got := notes.writes.Load(); got != 1 {
			s.t.Errorf("got %d writes in one interval, want 1", got)
		}
	})
}
