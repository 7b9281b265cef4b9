package lock

import (
	"bytes"

	"github.com/cespare/xxhash/v2"
)

// hasher keeps the sum of the hashes of all grants and jobs. A sum doesn't depend on the order, and a grant
// can be taken out again.
type hasher struct {
	on  bool // a machine whose hash nobody reads doesn't pay for it
	sum uint64
	buf []byte
}

func (h *hasher) of(g *grant) uint64 {
	if h.buf = appendGrant(h.buf[:0], g); g.terms != nil {
		h.buf = appendTerms(h.buf, g.terms)
		if g.terms.share != nil {
			h.buf = appendShare(h.buf, *g.terms.share)
		}
		if g.terms.stoppable {
			h.buf = appendStopTerms(h.buf, g.terms)
		}
		if g.terms.reserved {
			h.buf = appendBool(h.buf, true)
		}
	}
	return xxhash.Sum64(h.buf)
}

func (h *hasher) ofJob(j *Job) uint64 {
	if !h.on {
		return 0
	}
	h.buf = appendJob(h.buf[:0], j)

	// A record that a level has not changed keeps its hash, so raising the level needs no new sum.
	used := len(h.buf)
	levels := [...]func([]byte, *Job) []byte{
		appendJobTicks, appendJobPause, appendJobWatch, appendJobFleet, appendJobLate,
	}
	for _, appendLevel := range levels {
		start := len(h.buf)
		h.buf = appendLevel(h.buf, j)
		if len(bytes.TrimLeft(h.buf[start:], "\x00")) > 0 {
			used = len(h.buf)
		}
	}
	return xxhash.Sum64(h.buf[:used])
}

func (h *hasher) ofRemoval(r removal) uint64 {
	if !h.on {
		return 0
	}
	h.buf = appendRemoval(h.buf[:0], r)
	return xxhash.Sum64(h.buf)
}

func (h *hasher) add(g *grant) {
	if h.on {
		h.sum += h.of(g)
	}
}

func (h *hasher) remove(g *grant) {
	if h.on {
		h.sum -= h.of(g)
	}
}

// Hash returns a hash of everything that a snapshot contains. Unlike Digest, it reads all grants
// only at the first call, so it can follow every entry. Like Apply, it needs exclusive access.
//
// Nodes of different versions compare the result. So it must never change for a state that an
// earlier version can have.
func (m *Machine) Hash() uint64 {
	h := &m.hasher
	if !h.on {
		h.on = true
		for g := range m.leases.All() {
			h.add(g)
		}
		for _, j := range m.Jobs() {
			h.sum += h.ofJob(j)
		}
		for _, r := range m.jobs.removals {
			h.sum += h.ofRemoval(r)
		}
	}
	rest := Snapshot{
		clock: m.clock, tokens: m.tokens, level: m.level, members: m.members, lineage: m.lineage, lostAt: m.lostAt,
		wallOffset: m.jobs.wallOffset, restored: m.restored,
	}
	h.buf = appendUint64(rest.appendMembers(rest.appendHead(h.buf[:0])), h.sum)
	return xxhash.Sum64(h.buf)
}
