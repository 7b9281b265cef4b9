package lock

import (
	"encoding/binary"
	"errors"
	"math"
	"time"
)

var (
	// ErrTooNew means that a newer version of the program wrote the data, and that this
	// version doesn't support it. The data is intact, but the node must be upgraded before
	// it can apply it.
	ErrTooNew = errors.New("written by a newer version")
	// ErrCorrupt means that no version of the program writes such data.
	ErrCorrupt = errors.New("corrupt")
)

// Numbers are big-endian and have a fixed width, so every state has exactly one encoding. A
// key is preceded by its length in one byte. A holder is preceded by the lengths of its
// name and its address, one byte each. Other texts have a length of two bytes.

// appendKey appends a key. Like the functions below, it panics if the value can't be
// decoded: such an entry in the log would stop every node at each start.
func appendKey(dst []byte, key string) []byte {
	if len(key) > MaxKey {
		panic("lock: key too long to encode")
	}
	return append(append(dst, byte(len(key))), key...)
}

func appendHolder(dst []byte, h *Holder) []byte {
	if len(h.Name) > MaxHolderName || len(h.Addr) > MaxHolderAddr {
		panic("lock: holder too long to encode")
	}
	dst = append(dst, byte(len(h.Name)), byte(len(h.Addr)))
	return append(append(dst, h.Name...), h.Addr...)
}

func appendText(dst []byte, s string) []byte { return appendBounded(dst, s, math.MaxUint16) }

func appendBounded(dst []byte, s string, limit int) []byte {
	if len(s) > limit {
		panic("lock: text too long to encode")
	}
	return append(binary.BigEndian.AppendUint16(dst, uint16(len(s))), s...)
}

func appendShare(dst []byte, s Share) []byte {
	return appendBounded(appendUint32(dst, s.Slots), s.Note, MaxNote)
}

func appendTime(dst []byte, d time.Duration) []byte {
	if d < 0 {
		panic("lock: cannot encode a negative time")
	}
	return appendUint64(dst, uint64(d))
}

func appendLease(dst []byte, d time.Duration) []byte {
	if d > maxLease {
		panic("lock: lease too long to encode")
	}
	return appendTime(dst, d)
}

// appendWall appends a Unix time. A wall clock can show anything, so it is clamped.
func appendWall(dst []byte, d time.Duration) []byte { return appendTime(dst, min(max(d, 0), maxTime)) }

func appendClaim(dst []byte, c Claim, attempt uint32) []byte {
	return appendUint32(append(dst, c[:]...), attempt)
}

func appendTerms(dst []byte, t *terms) []byte {
	if dst = appendBool(dst, t != nil); t == nil {
		return dst
	}
	dst = append(appendClaim(dst, t.claim, t.attempt), byte(t.phase))
	return appendTime(appendTime(dst, t.minimum), t.wallEnd)
}

func appendBool(dst []byte, b bool) []byte {
	if b {
		return append(dst, 1)
	}
	return append(dst, 0)
}

func appendUint64(dst []byte, v uint64) []byte { return binary.BigEndian.AppendUint64(dst, v) }

func appendUint32(dst []byte, v uint32) []byte { return binary.BigEndian.AppendUint32(dst, v) }

func appendMember(dst []byte, m *Member) []byte {
	dst = appendBool(dst, m.Removed)
	dst = appendText(dst, m.ID)
	dst = appendText(dst, m.Client)
	return appendText(dst, m.Admin)
}

// decoder takes values off the front of src. After the first invalid or missing value, bad
// is set and all further values are zero.
type decoder struct {
	src []byte
	bad bool
}

func (d *decoder) fail() {
	d.src, d.bad = nil, true
}

func (d *decoder) take(n int) []byte {
	if n > len(d.src) {
		d.fail()
		return nil
	}
	b := d.src[:n]
	d.src = d.src[n:]
	return b
}

func (d *decoder) byte() byte {
	if b := d.take(1); b != nil {
		return b[0]
	}
	return 0
}

func (d *decoder) bool() bool {
	b := d.byte()
	if b > 1 {
		d.fail()
	}
	return b == 1
}

func (d *decoder) uint16() uint16 {
	if b := d.take(2); b != nil {
		return binary.BigEndian.Uint16(b)
	}
	return 0
}

func (d *decoder) uint32() uint32 {
	if b := d.take(4); b != nil {
		return binary.BigEndian.Uint32(b)
	}
	return 0
}

func (d *decoder) uint64() uint64 {
	if b := d.take(8); b != nil {
		return binary.BigEndian.Uint64(b)
	}
	return 0
}

// time takes a time or duration of at most limit.
func (d *decoder) time(limit time.Duration) time.Duration {
	v := d.uint64()
	if v > uint64(limit) {
		d.fail()
		return 0
	}
	return time.Duration(v)
}

func (d *decoder) key() string {
	n := int(d.byte())
	if n > MaxKey {
		d.fail()
	}
	return string(d.take(n))
}

// holder takes a holder. Its two strings share one allocation.
func (d *decoder) holder() Holder {
	name, addr := int(d.byte()), int(d.byte())
	if name > MaxHolderName || addr > MaxHolderAddr {
		d.fail()
	}
	both := string(d.take(name + addr))
	if d.bad {
		return Holder{}
	}
	return Holder{Name: both[:name], Addr: both[name:]}
}

func (d *decoder) claim() (c Claim) {
	copy(c[:], d.take(len(c)))
	return c
}

func (d *decoder) terms() *terms {
	if !d.bool() {
		return nil
	}
	t := &terms{claim: d.claim(), attempt: d.uint32(), phase: phase(d.byte())}
	t.minimum, t.wallEnd = d.time(maxTime+maxLease), d.time(maxTime+maxLease)
	if t.phase > afterExpiry || t.phase != holding && t.minimum != 0 {
		d.fail()
	}
	return t
}

func (d *decoder) text() string { return string(d.take(int(d.uint16()))) }

func (d *decoder) bounded(limit int) string {
	s := d.text()
	if len(s) > limit {
		d.fail()
	}
	return s
}

func (d *decoder) share() Share { return Share{d.uint32(), d.bounded(MaxNote)} }

func (d *decoder) member() Member {
	return Member{Removed: d.bool(), ID: d.text(), Client: d.text(), Admin: d.text()}
}
