package replica

import (
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// Otherwise, the state would keep its identity, and nobody would notice the restore.
func TestRestoredLifeFollowsTheClusterAndTheBackupUnderASlowClock(t *testing.T) {
	earlier, later := inLife(1, 10, 100).Lineage, inLife(1, 20, 200).Lineage
	for name, c := range map[string]struct{ own, backup lock.Lineage }{
		"older backup": {later, earlier},
		"newer backup": {earlier, later},
	} {
		r := &Replica{note: note{Lineage: &c.own}, opts: Options{WallClock: func() time.Time { return time.UnixMilli(1) }}}
		if got := r.restoredLife(c.backup.Identity); !got.Supersedes(later.Identity) {
			t.Errorf("%s: got %v, want a life after %v", name, got.Identity, later.Identity)
		}
	}
}

func TestMemberMayMissTheLastOfAnyNumberOfRestores(t *testing.T) {
	r := &Replica{note: note{Lineage: firstLife([]uint64{1, 2, 3})}}
	for i := range 2 * lock.MaxContinued {
		absent := r.Introduction()
		r.note.Lineage = r.restoredLife(absent.Identity)
		if got := r.Introduction(); !got.Valid() || !got.belongsWith(absent) {
			t.Fatalf("restore %d continues %v, want at most %d IDs with %d", i+1, got.Continues, lock.MaxContinued, absent.Life)
		}
	}
}
