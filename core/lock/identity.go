package lock

import (
	"fmt"
	"slices"
)

// MaxContinued is the largest length of Lineage.Continues. It has room for all members and as many restores.
const MaxContinued = 2 * MaxMembers

// Identity tells a cluster from all others, and from itself before a restore or recovery. The zero value means
// none, as below IdentityLevel.
type Identity struct {
	Origin     uint64 `json:"origin,omitempty"`     // random; backups keep it
	Life       uint64 `json:"life,omitempty"`       // random; each restore and each recovery by an operator draws a new one
	Generation uint64 `json:"generation,omitempty"` // orders the lives of an origin
}

// String returns the form ORIGIN-LIFE-GENERATION, with 16 hex digits for each of the first two.
func (i Identity) String() string {
	return fmt.Sprintf("%016x-%016x-%d", i.Origin, i.Life, i.Generation)
}

// Supersedes reports whether i is a later life of the origin of another identity.
func (i Identity) Supersedes(other Identity) bool {
	return i.Origin == other.Origin && i.Generation > other.Generation
}

// Lineage is an identity, with what tells its members from strangers before they have learned it.
type Lineage struct {
	Identity
	// Continues has the IDs by which this life knows members that have not learned it yet: those of earlier lives, of data
	// directories, and of the member list of a move.
	// It must not be changed.
	Continues []uint64 `json:"continues,omitempty"`
}

// Valid reports whether a lineage is complete, or else zero.
func (l *Lineage) Valid() bool {
	if l.Identity == (Identity{}) {
		return len(l.Continues) == 0
	}
	complete := l.Origin != 0 && l.Life != 0 && l.Generation != 0
	return complete && len(l.Continues) <= MaxContinued && !slices.Contains(l.Continues, 0)
}

// Identity returns the identity of the state.
func (m *Machine) Identity() Identity { return m.lineage.Identity }

// Lineage returns the lineage of the state.
func (m *Machine) Lineage() Lineage { return m.lineage }

// beginLife gives the machine a lineage with a higher generation. It refuses one that belongs to a restore which
// has failed.
func (m *Machine) beginLife(l *Lineage, out *Outcome) Status {
	followsRefusal := slices.ContainsFunc(out.Results, func(r Result) bool { return r.Status == Refused })
	if followsRefusal {
		return Refused
	}
	if l.Generation > m.lineage.Generation {
		m.lineage = Lineage{l.Identity, slices.Clone(l.Continues)}
	}
	return Done
}

func appendLineage(dst []byte, l *Lineage) []byte {
	if !l.Valid() {
		panic("lock: an incomplete identity can't be encoded")
	}
	dst = appendUint64(dst, l.Origin)
	dst = appendUint64(dst, l.Life)
	dst = appendUint64(dst, l.Generation)
	dst = append(dst, byte(len(l.Continues)))
	for _, id := range l.Continues {
		dst = appendUint64(dst, id)
	}
	return dst
}

func (d *decoder) lineage() (l Lineage) {
	l.Origin, l.Life, l.Generation = d.uint64(), d.uint64(), d.uint64()
	for range d.byte() {
		l.Continues = append(l.Continues, d.uint64())
	}
	if !l.Valid() {
		d.fail()
	}
	return l
}
