package lock

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"math"
	"strings"
)

// Release 98929e1 also called its formats 1, but had another layout, here called legacy:
//
//   - A holder was one text, "NAME @ ADDRESS" or "ADDRESS", preceded by its length (1).
//   - There were no renewals. Members and levels had other numbers as kinds.
//   - A grant in a snapshot was: key, token (8), owner (8), deadline (8), lease (8), holder.
//
// A grant must come out the same from an entry and from a snapshot, or replicas would differ.
const (
	legacyFormat     = 1
	legacyLevel      = 1
	legacyKindMember = 3
	legacyKindLevel  = 4
	legacyMaxHolder  = 64
)

// ConvertLegacyEntry converts an entry of release 98929e1 to format 1. It returns false if that release
// can't have written src. Some entries are valid in both layouts, so true doesn't prove that it did.
func ConvertLegacyEntry(src []byte) ([]byte, bool) {
	d := decoder{src: src}
	if d.byte() != legacyFormat {
		return nil, false
	}
	e := Entry{First: d.uint64(), Epoch: d.uint64(), Elapsed: d.time(math.MaxInt64)}
	for n := d.uint32(); n > 0 && !d.bad; n-- {
		e.Commands = append(e.Commands, d.legacyCommand())
	}
	if d.bad || len(d.src) > 0 {
		return nil, false
	}
	return AppendEntry(nil, &e), true
}

func (d *decoder) legacyCommand() Command {
	switch Kind(d.byte()) {
	case KindGrant:
		return Command{Kind: KindGrant, Key: d.key(), Owner: d.uint64(), Lease: d.time(maxLease), Holder: d.legacyHolder()}
	case KindRelease:
		return Command{Kind: KindRelease, Key: d.key(), Token: d.uint64()}
	case legacyKindMember:
		return Command{Kind: KindMember, Member: new(d.member())}
	case legacyKindLevel:
		if level := d.uint32(); level <= legacyLevel {
			return Command{Kind: KindLevel, Level: level}
		}
	}
	d.fail()
	return Command{}
}

func (d *decoder) legacyHolder() Holder {
	text := string(d.take(int(d.byte())))
	if len(text) > legacyMaxHolder {
		d.fail()
	}
	if name, addr, ok := strings.Cut(text, " @ "); ok {
		return Holder{Name: name, Addr: addr}
	}
	return Holder{Addr: text}
}

// ConvertLegacySnapshot converts a snapshot of release 98929e1 to format 1, and returns any other data
// unchanged. A snapshot that is valid in both layouts, with different meanings, is ErrCorrupt.
func ConvertLegacySnapshot(data []byte) ([]byte, error) {
	m, ok := readLegacy(data)
	if !ok || m.Len() == 0 { // the layouts differ only in the grants
		return data, nil
	}
	if _, err := read(bytes.NewReader(data)); err == nil {
		return nil, fmt.Errorf("read snapshot: cannot tell whether release 98929e1 or a later one wrote it: %w", ErrCorrupt)
	}
	var converted bytes.Buffer
	_, err := m.Snapshot().WriteTo(&converted)
	return converted.Bytes(), err
}

// ReadBackup is like Read, but accepts the snapshots of all releases. It reads at most MaxBackup bytes.
func ReadBackup(r io.Reader) (*Machine, error) {
	from := bufio.NewReader(io.LimitReader(r, MaxBackup))
	head, err := from.Peek(len(snapshotMagic) + 1)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, fmt.Errorf("read snapshot: %w", err)
	}
	hasOneLayout := err == nil && head[len(snapshotMagic)] != legacyFormat
	if hasOneLayout { // it may be large: see parts
		return Read(from)
	}

	data, err := io.ReadAll(from)
	if err != nil {
		return nil, fmt.Errorf("read snapshot: %w", err)
	}
	if data, err = ConvertLegacySnapshot(data); err != nil {
		return nil, err
	}
	return Read(bytes.NewReader(data))
}

func readLegacy(data []byte) (*Machine, bool) {
	r := newSnapshotReader(bytes.NewReader(data))
	head, err := r.head()
	if err != nil || head.version != legacyFormat || head.level != legacyLevel {
		return nil, false
	}
	m := New()
	m.clock, m.tokens = head.clock, head.tokens
	err = r.members(m, head.members, head.removed)
	for n := head.grants; n > 0 && err == nil; n-- {
		err = r.record("grant", m.addLegacyGrant)
	}
	return m, err == nil && r.end() == nil
}

func (m *Machine) addLegacyGrant(d *decoder) {
	key, token, owner, deadline := d.key(), d.uint64(), d.uint64(), d.time(maxTime+maxLease)
	g := grant{key: key, owner: owner, lease: d.time(maxLease), holder: d.legacyHolder()}
	g.since = deadline - g.lease // exact, because no grant was renewed
	if d.bad || g.since < 0 || g.since > m.clock.now || !m.validGrant(&g, deadline, token) {
		d.fail()
		return
	}
	m.add(&g, deadline, token)
}
