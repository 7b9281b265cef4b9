package lock

import (
	"container/list"
	"encoding/binary"
	"iter"
	"math"
	"time"

	"github.com/cespare/xxhash/v2"

	"github.com/ticketing-io/ticketing/core/internal/due"
)

const (
	// Unlimited is the Slots of a shared lock.
	Unlimited = math.MaxUint32
	// MaxNote is the longest note in bytes.
	MaxNote = 256
)

// Share is what ShareLevel adds to an acquire and its grant.
type Share struct {
	Slots uint32 // how many may hold the key at once; 0 means 1
	Note  string // for observers
}

// Fits is the rule for all grants: with the new holder, the key has at most as many as each of them
// allows. limit is the smallest Slots among the others.
func Fits(others int, limit, slots uint32) bool {
	return others == 0 || uint64(others) < uint64(min(limit, slots))
}

func (g *grant) share() Share {
	if g.terms == nil || g.terms.share == nil {
		return Share{}
	}
	return *g.terms.share
}

func (g *grant) shared() bool {
	return g.terms != nil && g.terms.share != nil && g.terms.share.Slots > 1
}

// group indexes the grants of a key that can have several.
type group struct {
	byToken map[uint64]*seat
	byClaim map[Claim]*seat
	limits  due.Queue[*seat] // by Slots, then by token
	ages    list.List        // of *seat, oldest first
	version uint64
}

type seat struct {
	due.Slot
	grant  *grant
	inAges *list.Element
}

// index makes a row findable by its key, in the place of one with the same token.
func (m *Machine) index(g *grant) {
	if !g.shared() {
		m.grants[g.key] = g
		return
	}
	p := m.groups[g.key]
	if p == nil {
		p = &group{byToken: make(map[uint64]*seat), byClaim: make(map[Claim]*seat)}
		m.groups[g.key] = p
	}
	s := p.byToken[g.token()]
	if s == nil {
		s = new(seat)
		p.byToken[g.token()], s.inAges = s, p.ages.PushBack(s)
		p.limits.Add(s, time.Duration(g.share().Slots), g.token())
		p.version += versionOf(g)
	} else {
		delete(p.byClaim, s.grant.terms.claim)
	}
	if s.grant = g; g.terms.claim != (Claim{}) {
		p.byClaim[g.terms.claim] = s
	}
	s, _ = p.limits.First()
	m.grants[g.key] = s.grant
}

func (m *Machine) unindex(g *grant) {
	if g.shared() {
		p := m.groups[g.key]
		s := p.byToken[g.token()]
		delete(p.byToken, g.token())
		delete(p.byClaim, g.terms.claim)
		p.limits.Remove(s)
		p.ages.Remove(s.inAges)
		p.version -= versionOf(g)
		if s, ok := p.limits.First(); ok {
			m.grants[g.key] = s.grant
			return
		}
		delete(m.groups, g.key)
	}
	delete(m.grants, g.key)
}

// find returns the row with the token or the claim, or nil. first is the key's row in m.grants, or nil.
func (m *Machine) find(first *grant, token uint64, claim Claim) *grant {
	if first == nil || first.token() == token || first.claimedBy(claim) {
		return first
	}
	if p := m.groups[first.key]; p != nil {
		if s := p.byToken[token]; s != nil {
			return s.grant
		}
		if s := p.byClaim[claim]; s != nil {
			return s.grant
		}
	}
	return nil
}

// rows returns the number of rows of a key, like find.
func (m *Machine) rows(first *grant) int {
	if first.shared() {
		return m.groups[first.key].ages.Len()
	}
	return 1
}

// fits reports whether a key has room for another grant, like find.
func (m *Machine) fits(first *grant, slots uint32) bool {
	return first == nil || Fits(m.rows(first), first.share().Slots, slots)
}

// Holders iterates over the grants of a key, oldest first. It includes expired grants that no entry has
// removed yet.
func (m *Machine) Holders(key string) iter.Seq[Grant] { return m.HoldersAfter(key, 0) }

// HoldersAfter is like Holders, but only has the grants with a higher token.
func (m *Machine) HoldersAfter(key string, token uint64) iter.Seq[Grant] {
	return func(yield func(Grant) bool) {
		if p := m.groups[key]; p != nil {
			for e := p.firstAfter(token); e != nil && yield(e.Value.(*seat).grant.export()); e = e.Next() {
			}
		} else if g := m.grants[key]; g != nil && !g.cooling() && g.token() > token {
			yield(g.export())
		}
	}
}

// firstAfter returns the oldest seat with a higher token, or nil. It only searches if the token's own grant has ended.
func (p *group) firstAfter(token uint64) *list.Element {
	if s := p.byToken[token]; s != nil {
		return s.inAges.Next()
	}
	e := p.ages.Front()
	for e != nil && e.Value.(*seat).grant.token() <= token {
		e = e.Next()
	}
	return e
}

// Version returns a hash of the tokens of Holders, which is never 0, and their number.
func (m *Machine) Version(key string) (version uint64, holders int) {
	if p := m.groups[key]; p != nil {
		version, holders = p.version, p.ages.Len()
	} else if g := m.grants[key]; g != nil && !g.cooling() {
		version, holders = versionOf(g), 1
	}
	return version | 1, holders
}

func versionOf(g *grant) uint64 {
	var token [8]byte
	binary.BigEndian.PutUint64(token[:], g.token())
	return xxhash.Sum64(token[:])
}
