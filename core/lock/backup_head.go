package lock

import (
	"cmp"
	"fmt"
	"io"
	"time"
)

// BackupHead is what the first bytes of a backup say about it.
type BackupHead struct {
	// Origin is 0 below IdentityLevel.
	Origin uint64
	// Lost means that the cluster reported lost records when the backup was taken.
	Lost bool
	// Taken is the leader's time when it took the backup. An old backup may have the time of the last change instead.
	// It is zero below ScheduleLevel.
	Taken time.Time
	// Jobs is the number of job records.
	Jobs int

	now       time.Duration
	lastToken uint64
}

// ReadBackupHead reads only the start of a backup, and doesn't verify the checksum. It also works for later
// formats: all of them must start with the head of format 11.
func ReadBackupHead(from io.Reader) (BackupHead, error) {
	r := newSnapshotReader(from)
	h, err := r.headOfAnyFormat()
	if err != nil {
		return BackupHead{}, fmt.Errorf("read snapshot: %w", err)
	}
	b := BackupHead{Origin: h.lineage.Origin, Lost: h.lostAt != 0, Jobs: int(h.jobs), now: h.clock.now, lastToken: h.tokens.last}
	if h.wallOffset != 0 {
		b.Taken = time.Unix(0, int64(h.wall())).UTC()
	}
	return b, nil
}

// Compare orders two backups by their content, the older one first. Backups without a time come before all others, in the order
// of their cluster's progress.
func (b BackupHead) Compare(other BackupHead) int {
	return cmp.Or(b.Taken.Compare(other.Taken), cmp.Compare(b.lastToken, other.lastToken), cmp.Compare(b.now, other.now))
}

// SetTaken stores the time at which a backup is taken. The machine's own time advances only with entries, so it can be days
// behind on an idle server. Don't use it for a snapshot from which a replica continues, because that must equal the others.
func (s *Snapshot) SetTaken(at time.Time) {
	if s.level >= ScheduleLevel {
		s.wallOffset = time.Duration(at.UnixNano()) - s.clock.now
	}
}

// wall returns the Unix time of the state. It needs ScheduleLevel.
func (h *head) wall() time.Duration { return h.clock.now + h.wallOffset }

func (r *snapshotReader) headOfAnyFormat() (h head, err error) {
	err = r.record("head", func(d *decoder) {
		h.version = d.snapshotFormat()
		d.head(&h)
	})
	return h, err
}
