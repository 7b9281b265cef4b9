package lock

import (
	"io"
	"strings"
	"time"
)

// TokenJump is how many tokens each restore or recovery skips, because some of them may
// have been granted and lost. At 100,000 grants a second, they last 22 years. After a
// hundred skips, tokens no longer fit in 53 bits. After 262,144, none are left.
const TokenJump = 1 << 46

// TailJump is how many tokens to skip if only the end of the log may be lost. It is more than the
// grants in a log segment. It is small enough that power cuts don't use up the tokens, and that a
// backup from before them still restores to higher ones.
const TailJump = 1 << 24

// UnknownSkipped stands in for a number of skipped tokens that is lost. It is enough for 16 restores and
// recoveries.
const UnknownSkipped = 16 * TokenJump

// tailTime is how much time the end of the log can cover. A leader commits the time every second, and
// gives up after a commit of 5 s.
const tailTime = 6 * time.Second

const (
	// MaxPart is the largest part of a backup in bytes. Raft sends up to 64 entries in a request,
	// which must arrive in time on a slow link too.
	MaxPart = 16 << 10
	// MaxBackup is the largest backup in bytes.
	MaxBackup = 384 << 20
	// maxSmallBackup is that below FleetLevel, which has a third of the records.
	maxSmallBackup = 128 << 20
)

// Recovery says how a machine makes up for grants that may be lost.
type Recovery struct {
	// Grace is the length of the grace period. 0 ends the current one.
	Grace time.Duration
	// Jump is the number of tokens to skip.
	Jump uint64
	// Skipped is how many tokens are known to be skipped before. A machine that has lost those
	// recoveries skips them again.
	Skipped uint64
}

// Recover prepares a machine whose latest grants may be lost, because its state comes from
// a backup or from a cluster without a quorum:
//
//   - It skips TokenJump tokens, and the next epoch sets the token counter again. So no
//     token is granted twice.
//   - It starts a grace period of the given length in machine time. Nothing is granted
//     until all lost grants must have expired, so no key has two holders. The period must
//     be as long as the longest lease.
//
// If the current grace period ends later, it stays in effect. If grace is 0, there is no
// grace period, and the current one ends.
func (m *Machine) Recover(grace time.Duration) { m.recover(&Recovery{Grace: grace, Jump: TokenJump}) }

func (m *Machine) recover(r *Recovery) {
	m.noteGraceCause(r)
	m.eraseClaims()
	lost := r.Skipped - min(r.Skipped, m.tokens.skipped)
	m.tokens.skip(addTokens(lost, r.Jump))
	if r.Grace <= 0 {
		m.clock.graceEnd = 0
		return
	}
	m.clock.graceEnd = max(m.clock.graceEnd, m.clock.now+min(r.Grace, maxLease))
}

// allowForRestore returns the recovery of a machine that may have missed a restore, with all tokens that
// the backup had skipped. Only a state that accepts a restore can have missed one.
func (m *Machine) allowForRestore(r Recovery) *Recovery {
	reportsLoss := m.lostAt != 0 && m.level >= CorrectionLevel // a stored log of a lower level must replay to the same state
	mayHaveMissedRestore := !m.HasGranted() || m.restored || reportsLoss
	if r.Jump >= TokenJump && r.Skipped == 0 && mayHaveMissedRestore {
		r.Skipped = UnknownSkipped
	}
	return &r
}

// doubt ends the renewals of grants that may have expired in the lost part of the log. Another client
// may hold their keys, and a late renewal must not make a second holder.
func (m *Machine) doubt(r *Recovery) {
	end := m.clock.graceEnd
	if r.Jump < TokenJump {
		end = min(end, max(m.clock.doubtEnd, m.clock.now+tailTime))
	}
	m.clock.doubtEnd = end
}

// Adopt restores a backup into m, the state of a cluster. The grants, jobs and time come from
// the backup, and the grants of m are lost. The token counter continues above both.
// Members, identity, level and epoch stay those of m, so the next entry of the epoch advances the
// time as usual. The longer of the two remaining grace periods applies. The backup must not
// be used afterwards, and m needs the level of the features that it uses.
func (m *Machine) Adopt(backup *Machine) {
	grace := max(m.clock.graceEnd-m.clock.now, backup.clock.graceEnd-backup.clock.now)
	m.clock.now, m.clock.graceEnd = backup.clock.now, 0
	if grace > 0 {
		m.clock.graceEnd = m.clock.now + grace
	}
	m.tokens.adopt(&backup.tokens)
	m.issued, m.expiries, m.lostAt = backup.issued, expiries{}, backup.lostAt
	m.grants, m.leases, m.ages, m.hasher = backup.grants, backup.leases, backup.ages, backup.hasher
	m.cooldowns, m.groups, m.jobs = backup.cooldowns, backup.groups, backup.jobs
	m.splitRooms(backup.level)
}

// parts is a staged backup. It is never copied into one piece: Go can't interrupt such a copy, and if a garbage collection
// then waits for it, the whole node stands still for longer than a leader may.
type parts struct {
	list []string
	size int
}

func (p *parts) reader() io.Reader {
	readers := make([]io.Reader, len(p.list))
	for i, part := range p.list {
		readers[i] = strings.NewReader(part)
	}
	return io.MultiReader(readers...)
}

func (m *Machine) stage(part string) Status {
	limit := MaxBackup
	if m.level < FleetLevel {
		limit = maxSmallBackup
	}
	if m.staged.size+len(part) > limit {
		return Refused
	}
	m.staged, m.decoded = parts{append(m.staged.list, part), m.staged.size + len(part)}, nil
	return Done
}

// DecodeStaged does the long part of a KindRestore in advance, and changes no result. It reads the staged
// backup through the reader that watch returns. Others may read the machine meanwhile.
func (m *Machine) DecodeStaged(watch func(io.Reader) io.Reader) {
	m.decoded, _ = read(watch(m.staged.reader())) // restore finds the error again
}

// restore adopts the staged backup. It refuses one above the level even if this version can read
// it, so that all versions decide alike.
func (m *Machine) restore(r *Recovery) Status {
	backup := m.decoded
	var err error
	if backup == nil {
		backup, err = read(m.staged.reader())
	}
	m.staged, m.decoded = parts{}, nil
	if err != nil || backup.level > m.level || !m.mayRestore(r) {
		return Refused
	}
	m.Adopt(backup)
	m.recover(r)
	m.doubt(r)
	m.restored = m.level >= CorrectionLevel
	return Done
}

// JustRestored reports whether no lock has been granted since the last restore, so that another restore may correct it.
// It is always false below feature level 11.
func (m *Machine) JustRestored() bool { return m.restored }

// mayRestore reports whether a backup may replace the state. It may do so until the state grants its first lock. After that,
// it may only undo a reported loss, and needs a grace period for the locks that it replaces.
func (m *Machine) mayRestore(r *Recovery) bool {
	hasGracePeriod := r.Grace > 0
	if m.restored {
		// The grace period of the first restore still protects the holders of the lost cluster.
		return hasGracePeriod || m.clock.graceEnd == 0
	}
	undoesLoss := m.lostAt != 0 && hasGracePeriod
	return !m.HasGranted() || undoesLoss
}
