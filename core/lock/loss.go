package lock

import (
	"fmt"
	"io"
	"time"
)

// A state that began empty, although its servers had served, lacks their job records, pauses and cooldowns. It
// says so until an admin restores a backup or accepts the loss.
//
// The report belongs to the records, so a backup keeps it: restoring one from after the loss doesn't end it.

// LostAt returns the Unix time at which the state began without its earlier records, or 0 if no loss is reported.
func (m *Machine) LostAt() time.Duration { return m.lostAt }

// ReadProvenance returns the origin of a backup, which is 0 below IdentityLevel, and whether a loss was reported when it was saved.
//
// It reads only the start of a backup, and doesn't verify the checksum. It also works for later
// formats: all of them must start with the head of format 11.
func ReadProvenance(from io.Reader) (origin uint64, lost bool, err error) {
	r := newSnapshotReader(from)
	var h head
	err = r.record("head", func(d *decoder) {
		h.version = d.snapshotFormat()
		if h.version >= IdentityLevel {
			d.head(&h)
		}
	})
	if err != nil {
		return 0, false, fmt.Errorf("read snapshot: %w", err)
	}
	return h.lineage.Origin, h.lostAt != 0, nil
}
