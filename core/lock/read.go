package lock

import (
	"bufio"
	"crypto/sha256"
	"errors"
	"fmt"
	"hash"
	"io"
	"math"
	"slices"
	"time"
)

// maxRecord is the size of the largest record of a snapshot in bytes, which is a member or a job.
const maxRecord = max(1+3*(2+MaxMemberText), maxJobRecord)

// readAhead is the size of the reader's buffer. Each record needs maxRecord bytes of it, which move to its start when it runs low.
const readAhead = 3 * maxRecord

// Read reads a snapshot that Snapshot.WriteTo wrote, up to the end of r. It checks the
// checksum, and that a machine can actually be in this state. Errors match ErrCorrupt or
// ErrTooNew, or come from r. Memory is allocated only for data that was read, not for the
// counts that the file claims.
func Read(r io.Reader) (*Machine, error) {
	m, err := read(r)
	if err != nil {
		return nil, fmt.Errorf("read snapshot: %w", err)
	}
	return m, nil
}

// ReadLineage returns the lineage at the start of a snapshot. It doesn't verify the checksum.
func ReadLineage(from io.Reader) (Lineage, error) {
	r := newSnapshotReader(from)
	head, err := r.head()
	if err != nil {
		return Lineage{}, fmt.Errorf("read snapshot: %w", err)
	}
	return head.lineage, nil
}

func read(from io.Reader) (*Machine, error) {
	r := newSnapshotReader(from)
	head, err := r.head()
	if err != nil {
		return nil, err
	}
	m := New()
	m.clock, m.tokens, m.level = head.clock, head.tokens, head.level
	m.jobs.wallOffset, m.lineage, m.lostAt = head.wallOffset, head.lineage, head.lostAt
	m.restored = head.restored
	if m.tokens.granted {
		m.issued.last = m.tokens.last
	}
	if err := r.members(m, head.members, head.removed); err != nil {
		return nil, err
	}
	if err := r.grants(m, head.grants); err != nil {
		return nil, err
	}
	if err := r.jobs(m, head.jobs); err != nil {
		return nil, err
	}
	err = r.removals(m)
	if err != nil {
		return nil, err
	}
	if err := r.end(); err != nil {
		return nil, err
	}
	return m, nil
}

// head is the first record of a snapshot.
type head struct {
	version                  byte
	clock                    clock
	tokens                   tokens
	level                    uint32
	members, removed, grants int
	jobs                     uint32
	wallOffset               time.Duration
	lineage                  Lineage
	lostAt                   time.Duration
	restored                 bool
}

func (h *head) valid() bool {
	c, t := &h.clock, &h.tokens
	return h.level > 0 &&
		(c.graceEnd == 0 || c.graceEnd > c.now && c.graceEnd-c.now <= maxLease) &&
		(t.seeded || !t.granted) && t.last >= t.skipped &&
		h.members <= MaxMembers && h.removed <= MaxRemoved && h.grants <= maxGrants && h.jobs <= uint32(maxRecords(h.level))
}

// snapshotReader reads a snapshot record by record and computes its checksum.
type snapshotReader struct {
	from *bufio.Reader
	sum  hash.Hash
}

func newSnapshotReader(from io.Reader) snapshotReader {
	return snapshotReader{from: bufio.NewReaderSize(from, readAhead), sum: sha256.New()}
}

// record decodes one record of at most maxRecord bytes.
func (r *snapshotReader) record(what string, decode func(d *decoder)) error {
	ahead, err := r.from.Peek(maxRecord)
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	d := decoder{src: ahead}
	decode(&d)
	if d.bad {
		return fmt.Errorf("%s: %w", what, ErrCorrupt)
	}
	n := len(ahead) - len(d.src)
	r.sum.Write(ahead[:n])
	_, err = r.from.Discard(n)
	return err
}

func (r *snapshotReader) head() (h head, err error) {
	err = r.record("head", func(d *decoder) {
		h.version = d.snapshotFormat()
		if h.version > Level {
			return // the format of the rest is unknown
		}
		d.head(&h)
		if uint32(h.version) != h.level || !h.valid() {
			d.fail()
		}
	})
	if err == nil && h.version > Level {
		err = fmt.Errorf("unknown format %d: %w", h.version, ErrTooNew)
	}
	return h, err
}

// snapshotFormat returns the format with which a snapshot starts.
func (d *decoder) snapshotFormat() byte {
	if string(d.take(len(snapshotMagic))) != snapshotMagic {
		d.fail()
		return 0
	}
	return d.byte()
}

// head decodes what follows the format.
func (d *decoder) head(h *head) {
	h.level = d.uint32()
	h.clock.epoch = d.uint64()
	h.clock.elapsed = d.time(math.MaxInt64)
	h.clock.now = d.time(maxTime)
	h.clock.graceEnd = d.time(maxTime + maxLease)
	if h.level >= RecoveryLevel {
		h.clock.doubtEnd = d.time(maxTime + maxLease)
	}
	h.tokens = tokens{seeded: d.bool(), granted: d.bool(), reseed: d.bool(), skipped: d.uint64(), last: d.uint64()}
	h.members, h.removed, h.grants = int(d.uint16()), int(d.uint16()), int(d.uint32())
	if h.level >= JobLevel {
		h.jobs = d.uint32()
	}
	if h.level >= ScheduleLevel {
		h.wallOffset = time.Duration(d.uint64())
	}
	if h.level >= IdentityLevel {
		h.lineage = d.lineage()
	}
	if h.level >= LossLevel {
		h.lostAt = d.time(maxTime)
	}
	if h.level >= CorrectionLevel {
		h.restored = d.bool()
	}
}

func (r *snapshotReader) members(m *Machine, current, removed int) error {
	ms := &m.members
	for range current {
		err := r.record("member", func(d *decoder) {
			next := d.member()
			if !next.valid() || next.Removed || len(ms.current) > 0 && ms.current[len(ms.current)-1].ID >= next.ID {
				d.fail()
				return
			}
			ms.current = append(ms.current, next)
		})
		if err != nil {
			return err
		}
	}
	for range removed {
		err := r.record("removed id", func(d *decoder) {
			former := Member{ID: d.text()}
			_, known := slices.BinarySearchFunc(ms.current, former.ID, byID)
			if !former.valid() || known || slices.Contains(ms.removed, former.ID) {
				d.fail()
				return
			}
			ms.removed = append(ms.removed, former.ID)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func (r *snapshotReader) grants(m *Machine, count int) error {
	var last uint64 // token
	for range count {
		err := r.record("grant", func(d *decoder) {
			g := grant{key: d.key()}
			token := d.uint64()
			g.owner, g.holder, g.since = d.uint64(), d.holder(), d.time(m.clock.now)
			deadline := d.time(maxTime + maxLease)
			g.lease, g.renewals = d.time(maxLease), d.uint64()
			if m.level >= ClaimLevel {
				g.terms = d.terms()
			}
			if m.level >= ShareLevel && g.terms != nil {
				if share := d.share(); share != (Share{}) {
					g.terms.share = new(share)
				}
			}
			if m.level >= PauseLevel && g.terms != nil {
				d.stopTerms(g.terms)
			}
			if m.level >= ReserveLevel && g.terms != nil {
				g.terms.reserved = d.bool()
			}
			if d.bad || token <= last || !m.validGrant(&g, deadline, token) {
				d.fail()
				return
			}
			m.add(&g, deadline, token)
			last, m.changes = token, m.changes[:0]
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func (r *snapshotReader) jobs(m *Machine, count uint32) error {
	for range count {
		err := r.record("job", func(d *decoder) {
			j := d.job(m.level)
			if d.bad || m.Job(j.Key) != nil || j.Running.Token != 0 && m.find(m.grants[j.Key], j.Running.Token, Claim{}) == nil {
				d.fail()
				return
			}
			m.putJob(j)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// validGrant reports whether the machine could have made the grant after those that were
// read so far.
func (m *Machine) validGrant(g *grant, deadline time.Duration, token uint64) bool {
	first, t := m.grants[g.key], g.allTerms()
	if !m.fits(first, g.share().Slots) || m.find(first, 0, t.claim) != nil || g.shared() && (g.cooling() || t.minimum != 0) {
		return false
	}
	if t.reserved && (g.shared() || g.cooling() || g.renewals == 0) {
		return false
	}
	if token == 0 || token > m.tokens.last || !m.tokens.granted {
		return false
	}
	if last := m.ages.newest; last != nil && (token <= last.token() || g.since < last.since) {
		return false
	}
	if g.cooling() {
		return deadline <= m.clock.now+maxLease
	}
	if g.renewals == 0 {
		return deadline == g.since+g.lease
	}
	return g.since+g.lease <= deadline && deadline <= m.clock.now+maxLease
}

// end verifies the checksum, and that nothing follows it.
func (r *snapshotReader) end() error {
	want := r.sum.Sum(nil)
	got := make([]byte, len(want))
	if _, err := io.ReadFull(r.from, got); err != nil {
		if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
			return fmt.Errorf("truncated: %w", ErrCorrupt)
		}
		return err
	}
	if string(got) != string(want) {
		return fmt.Errorf("checksum mismatch: %w", ErrCorrupt)
	}
	switch _, err := r.from.ReadByte(); {
	case errors.Is(err, io.EOF):
		return nil
	case err != nil:
		return err
	}
	return fmt.Errorf("unexpected data after the checksum: %w", ErrCorrupt)
}
