package lock

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"hash"
	"io"
	"slices"
	"time"
)

// A snapshot starts with snapshotMagic and its format (1), which equals its level. Then follow:
//
//	level (4), epoch (8), elapsed (8), time (8), end of the grace period (8)
//	tokens: seeded (1), granted (1), reseed (1), skipped (8), last (8)
//	number of members (2), of removed IDs (2), of grants (4)
//	members by ID, as in entries; removed IDs in the order of their removal
//	grants by token: key, token (8), owner (8), holder, since (8), deadline (8),
//	  lease (8), renewals (8)
//	the SHA-256 of everything before it (32)
//
// From format 2 on, the end of the doubt (8) follows that of the grace period.
//
// From format 3 on, each grant continues with whether it has terms (1), and if so: claim (16), attempt (4),
// phase (1), minimum (8), wall-clock end (8).
//
// From format 4 on, the number of jobs (4) follows that of grants, and the jobs follow the grants in the order
// of their last change: key, period (8), zone, period's end (8), overdue (8), created (8), used (8), the current run,
// the last success, the last failure, the number of runs (1), runs. A run is: ending (1), code (4), token (8),
// holder, start (8), end (8), period's end (8).
//
// From format 5 on, terms continue with slots (4) and note.
//
// From format 6 on, the Unix time minus the machine's time (8) follows the number of jobs. Each job continues with the
// success that is done; for that and each of its runs: for (8), period (8), plan ID (8), chosen (1), again (1); its plan
// as in entries, the number of replaced plans (1), those plans, unasked (8), finished (8), the number of
// outages (1), outages (16 each), reported (1).
//
// From format 7 on, terms continue with stoppable (1), whether there is a stop (1), and if so: by, reason, at (8).
// Each job continues with its pause: since (8), until (8), by, reason, deadline (8), ended (1); warn after (8),
// alert after (4), failed periods (4), the last of those (16); and for the same runs as above: the stop, paused (1).
//
// From format 8 on, the lineage precedes the members, as in entries. It is zero if there is none.
//
// From format 9 on, each job continues, for the same runs as above: watch (8), yielded (1); the number of watched runs (1),
// and for each: the run, its tick and its stop as above, watch (8), ran (8), deadline (8), epoch (8); the number of
// askers (1), and for each: host, at (8), tick (8), returns (1); the number of declarations (1), those as in entries; the last drift (1),
// its host, at (8), plan ID (8), tick (8), next (8), repeated (1); longest (8), only watched (1), retired (1).
//
// From format 10 on, the Unix time of a reported loss (8) follows the lineage. Each job continues with was locked (1), and
// the lease (8) of each watched run. The number of removals (2) follows the jobs, and then each of them: key, at (8).
//
// From format 11 on, just restored (1) follows the time of a reported loss.
//
// From format 12 on, terms continue with reserved (1). Each job continues, for the same runs as above: late (1).
const snapshotMagic = "ticketing snapshot"

const (
	// maxGrants is how many grants Read accepts. It is the most that a server can have
	// (docs/internals/PROTOCOL.md, section 4).
	maxGrants = 1 << 20
	// snapshotChunk is the size in bytes from which the buffer is written out.
	snapshotChunk = 64 << 10
)

// Snapshot is a copy of a machine's state. It is not safe for concurrent use.
type Snapshot struct {
	clock   clock
	tokens  tokens
	level   uint32
	members members
	lineage Lineage
	lostAt  time.Duration
	grants  []*grant  // shared with the machine
	jobs    []*jobRow // the same

	removals   []removal // the same
	wallOffset time.Duration
	restored   bool
}

// Snapshot returns a copy of the state. It is fast, because WriteTo does the sorting and
// encoding. WriteTo may run in another goroutine while the machine applies entries.
func (m *Machine) Snapshot() *Snapshot {
	return &Snapshot{
		clock: m.clock, tokens: m.tokens, level: m.level, members: m.members.clone(), lineage: m.lineage, lostAt: m.lostAt,
		grants: slices.AppendSeq(make([]*grant, 0, m.Len()), m.leases.All()),
		jobs:   m.jobs.rooms.rows(),

		removals:   m.jobs.removals,
		wallOffset: m.jobs.wallOffset,
		restored:   m.restored,
	}
}

// Digest returns the SHA-256 of the state's encoding. Machines that applied the same
// entries have the same digest, even if some of them started from a snapshot.
func Digest(m *Machine) [32]byte {
	w := snapshotWriter{to: io.Discard, sum: sha256.New()}
	m.Snapshot().encode(&w)
	return w.digest()
}

// WriteTo implements io.WriterTo. Equal states have the same encoding.
func (s *Snapshot) WriteTo(to io.Writer) (int64, error) {
	w := snapshotWriter{to: to, sum: sha256.New()}
	s.encode(&w)
	sum := w.digest()
	w.write(sum[:])
	if w.err != nil {
		return w.written, fmt.Errorf("write snapshot: %w", w.err)
	}
	return w.written, nil
}

func (s *Snapshot) encode(w *snapshotWriter) {
	w.buf = s.appendMembers(s.appendHead(w.buf))
	slices.SortFunc(s.grants, func(a, b *grant) int { return cmp.Compare(a.token(), b.token()) })
	for _, g := range s.grants {
		if w.buf = appendGrant(w.buf, g); s.level >= ClaimLevel {
			w.buf = appendTerms(w.buf, g.terms)
		}
		if s.level >= ShareLevel && g.terms != nil {
			w.buf = appendShare(w.buf, g.share())
		}
		if s.level >= PauseLevel && g.terms != nil {
			w.buf = appendStopTerms(w.buf, g.terms)
		}
		if s.level >= ReserveLevel && g.terms != nil {
			w.buf = appendBool(w.buf, g.terms.reserved)
		}
		w.flushChunk()
	}
	slices.SortFunc(s.jobs, byLastChange)
	for _, row := range s.jobs {
		w.buf = appendJob(w.buf, row.job)
		if s.level >= ScheduleLevel {
			w.buf = appendJobTicks(w.buf, row.job)
		}
		if s.level >= PauseLevel {
			w.buf = appendJobPause(w.buf, row.job)
		}
		if s.level >= WatchLevel {
			w.buf = appendJobWatch(w.buf, row.job)
		}
		if s.level >= FleetLevel {
			w.buf = appendJobFleet(w.buf, row.job)
		}
		if s.level >= ReserveLevel {
			w.buf = appendJobLate(w.buf, row.job)
		}
		w.flushChunk()
	}
	if s.level >= FleetLevel {
		w.buf = binary.BigEndian.AppendUint16(w.buf, uint16(len(s.removals)))
		for _, r := range s.removals {
			w.buf = appendRemoval(w.buf, r)
		}
	}
	w.flush()
}

func (s *Snapshot) appendHead(b []byte) []byte {
	b = append(append(b, snapshotMagic...), byte(s.level))
	b = appendUint32(b, s.level)
	b = appendUint64(b, s.clock.epoch)
	b = appendTime(b, s.clock.elapsed)
	b = appendTime(b, s.clock.now)
	b = appendTime(b, s.clock.graceEnd)
	if s.level >= RecoveryLevel {
		b = appendTime(b, s.clock.doubtEnd)
	}
	b = appendBool(b, s.tokens.seeded)
	b = appendBool(b, s.tokens.granted)
	b = appendBool(b, s.tokens.reseed)
	b = appendUint64(b, s.tokens.skipped)
	b = appendUint64(b, s.tokens.last)
	b = binary.BigEndian.AppendUint16(b, uint16(len(s.members.current)))
	b = binary.BigEndian.AppendUint16(b, uint16(len(s.members.removed)))
	if b = appendUint32(b, uint32(len(s.grants))); s.level >= JobLevel {
		b = appendUint32(b, uint32(len(s.jobs)))
	}
	if s.level >= ScheduleLevel {
		b = appendUint64(b, uint64(s.wallOffset))
	}
	if s.level >= IdentityLevel {
		b = appendLineage(b, &s.lineage)
	}
	if s.level >= LossLevel {
		b = appendWall(b, s.lostAt)
	}
	if s.level >= CorrectionLevel {
		b = appendBool(b, s.restored)
	}
	return b
}

func (s *Snapshot) appendMembers(b []byte) []byte {
	for i := range s.members.current {
		b = appendMember(b, &s.members.current[i])
	}
	for _, id := range s.members.removed {
		b = appendText(b, id)
	}
	return b
}

func appendGrant(b []byte, g *grant) []byte {
	b = appendKey(b, g.key)
	b = appendUint64(b, g.token())
	b = appendUint64(b, g.owner)
	b = appendHolder(b, &g.holder)
	b = appendTime(b, g.since)
	b = appendTime(b, g.DueAt())
	b = appendLease(b, g.lease)
	return appendUint64(b, g.renewals)
}

// snapshotWriter buffers and writes a snapshot, and computes its checksum.
type snapshotWriter struct {
	to      io.Writer
	sum     hash.Hash
	buf     []byte
	written int64
	err     error // the first error; nothing is written after it
}

func (w *snapshotWriter) flushChunk() {
	if len(w.buf) >= snapshotChunk {
		w.flush()
	}
}

func (w *snapshotWriter) flush() {
	w.sum.Write(w.buf)
	w.write(w.buf)
	w.buf = w.buf[:0]
}

func (w *snapshotWriter) write(b []byte) {
	if w.err != nil {
		return
	}
	n, err := w.to.Write(b)
	w.written += int64(n)
	w.err = err
}

func (w *snapshotWriter) digest() (sum [32]byte) {
	w.sum.Sum(sum[:0])
	return sum
}
