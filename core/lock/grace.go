package lock

import "time"

// GraceCause says why a grace period runs. It decides what a leader proposes and reports.
//
// Invariant: no command depends on it. A snapshot doesn't store it, so after reading one, it is at most AfterLoss.
type GraceCause uint8

const (
	// AfterLoss is a restore, or a recovery from a known loss. The machine itself refuses the renewals that are unsafe.
	AfterLoss GraceCause = 1 << iota
	// AfterCrash is a recovery of data that may be outdated. Any grant may have passed on, but the machine refuses all
	// renewals only after a TokenJump. So the leader must not propose any.
	AfterCrash
)

// CrashRecovery returns the recovery that starts a grace period AfterCrash, or ends it if grace is 0. It skips no
// tokens, which tells it from the other recoveries after the first epoch.
func CrashRecovery(grace time.Duration) Recovery { return Recovery{Grace: grace} }

// GraceCauses returns the set of causes of the running grace period, or 0 if there is none.
func (m *Machine) GraceCauses() GraceCause {
	switch {
	case m.clock.graceEnd == 0:
		return 0
	case m.graceCauses == 0:
		return AfterLoss
	}
	return m.graceCauses
}

// noteGraceCause runs before a recovery changes the grace period.
func (m *Machine) noteGraceCause(r *Recovery) {
	causes := m.GraceCauses()
	extends := m.clock.now+r.Grace > m.clock.graceEnd
	switch {
	case *r == CrashRecovery(r.Grace) && m.clock.epoch > 1:
		causes |= AfterCrash
	case r.Jump >= TokenJump:
		causes = AfterLoss
	case extends:
		causes |= AfterLoss
	}
	m.graceCauses = causes
}
