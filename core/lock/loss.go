package lock

import (
	"time"
)

// A state that began empty, although its servers had served, lacks their job records, pauses and cooldowns. It
// says so until an admin restores a backup or accepts the loss.
//
// The report belongs to the records, so a backup keeps it: restoring one from after the loss doesn't end it.

// LostAt returns the Unix time at which the state began without its earlier records, or 0 if no loss is reported.
func (m *Machine) LostAt() time.Duration { return m.lostAt }
