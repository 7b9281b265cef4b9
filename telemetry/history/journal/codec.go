package journal

import (
	"encoding/binary"
	"errors"

	"github.com/ticketing-io/ticketing/internal/base/units"
)

// A packed record has these parts, with all numbers as varints:
//
//   - a head with the kind, the flags below, and a bit for each optional field that is present
//   - the key, in full, so that a search needs to decode only the blocks that contain its text
//   - To and the token as differences from the previous record, and the length
//   - the client, and the owner as a difference from that client's previous one
//   - the port in two bytes, and the optional fields
//
// A client or an optional text is an index into those that the block has had so far. The next free index is followed by a new value.
const (
	kindMask    = 1<<3 - 1
	portFlag    = 1 << 3
	erroredFlag = 1 << 4
	firstNumber = 1 << 5
	firstText   = firstNumber << numberFields
	standbyFlag = firstText << textFields
)

var errDamaged = errors.New("a block of the journal is damaged")

// encoder packs the records of one block. Call reset before the first one.
type encoder struct {
	to      units.Micros
	token   uint64
	clients map[Client]int
	owners  []uint64 // the last one of each client
	texts   map[string]int
	buf     []byte
}

func (e *encoder) reset() {
	*e = encoder{clients: map[Client]int{}, texts: map[string]int{}, owners: e.owners[:0], buf: e.buf}
}

// pack returns the bytes of the block's next record. They are valid until the next call.
func (e *encoder) pack(r *Record) []byte {
	head := headOf(r)
	e.buf = e.buf[:0]
	e.number(head)
	e.literal(r.Key)
	e.difference(int64(r.To - e.to))
	e.difference(int64(r.Token - e.token))
	e.number(uint64(r.To - r.From))
	e.to, e.token = r.To, r.Token
	e.client(r)
	if r.Port != 0 {
		e.buf = binary.BigEndian.AppendUint16(e.buf, r.Port)
	}
	if head >= firstNumber {
		e.optional(r)
	}
	return e.buf
}

func headOf(r *Record) uint64 {
	head := uint64(r.Kind) | flagIf(r.Port != 0, portFlag) | flagIf(r.Errored, erroredFlag) | flagIf(r.Standby, standbyFlag)
	if !r.hasOptional() { // most holds
		return head
	}
	for i, n := range r.numbers() {
		head |= flagIf(*n != 0, firstNumber<<i)
	}
	for i, text := range r.texts() {
		head |= flagIf(*text != "", firstText<<i)
	}
	return head
}

func flagIf(isSet bool, flag uint64) uint64 {
	if isSet {
		return flag
	}
	return 0
}

func (e *encoder) number(n uint64)    { e.buf = binary.AppendUvarint(e.buf, n) }
func (e *encoder) difference(n int64) { e.buf = binary.AppendVarint(e.buf, n) }

func (e *encoder) literal(text string) {
	e.number(uint64(len(text)))
	e.buf = append(e.buf, text...)
}

func (e *encoder) client(r *Record) {
	index, known := e.clients[r.Client]
	if known {
		e.number(uint64(index))
	} else {
		index = len(e.owners)
		e.clients[r.Client] = index
		e.owners = append(e.owners, 0)
		e.number(uint64(index))
		e.literal(r.Name)
		e.literal(r.Host)
	}
	e.difference(int64(r.Owner - e.owners[index]))
	e.owners[index] = r.Owner
}

func (e *encoder) optional(r *Record) {
	for _, n := range r.numbers() {
		if *n != 0 {
			e.number(*n)
		}
	}
	for _, text := range r.texts() {
		if *text != "" {
			e.text(*text)
		}
	}
}

func (e *encoder) text(text string) {
	if index, known := e.texts[text]; known {
		e.number(uint64(index))
		return
	}
	index := len(e.texts)
	e.texts[text] = index
	e.number(uint64(index))
	e.literal(text)
}

// decoder unpacks the records of one block. Their strings point into the block.
type decoder struct {
	rest    string
	damaged bool
	clients []Client
	owners  []uint64
	texts   []string
}

// unpack calls visit for each record of a block, up to the first damaged one. A record is valid only during its call.
func unpack(data string, visit func(*Record)) error {
	d := decoder{rest: data}
	var r Record
	for d.rest != "" {
		d.advance(&r)
		if d.damaged {
			return errDamaged
		}
		visit(&r)
	}
	return nil
}

// advance replaces a record with the next one.
func (d *decoder) advance(r *Record) {
	head := d.number()
	*r = Record{Kind: Kind(head & kindMask), To: r.To, Token: r.Token, Errored: head&erroredFlag != 0, Standby: head&standbyFlag != 0}
	if r.Kind >= kinds || head >= standbyFlag<<1 {
		d.damaged = true
	}
	r.Key = d.literal()
	r.To += units.Micros(d.difference())
	r.Token += uint64(d.difference())
	r.From = r.To - units.Micros(d.number())
	d.client(r)
	if head&portFlag != 0 {
		r.Port = d.port()
	}
	if head >= firstNumber {
		d.optional(r, head)
	}
}

func (d *decoder) number() (n uint64) {
	for i := range min(len(d.rest), binary.MaxVarintLen64) {
		b := d.rest[i]
		n |= uint64(b&0x7f) << (7 * i)
		if b < 0x80 {
			d.rest = d.rest[i+1:]
			return n
		}
	}
	d.damaged = true
	return 0
}

func (d *decoder) difference() int64 {
	n := d.number()
	return int64(n>>1) ^ -int64(n&1)
}

func (d *decoder) take(size uint64) (taken string) {
	if size > uint64(len(d.rest)) {
		d.damaged = true
		return ""
	}
	taken, d.rest = d.rest[:size], d.rest[size:]
	return taken
}

func (d *decoder) literal() string { return d.take(d.number()) }

func (d *decoder) port() uint16 {
	b := d.take(2)
	if b == "" {
		return 0
	}
	return uint16(b[0])<<8 | uint16(b[1])
}

// index reads an index into a list with some known values. It returns their number if a new value follows.
func (d *decoder) index(known int) int {
	index := d.number()
	if index > uint64(known) {
		d.damaged = true
		return known
	}
	return int(index)
}

func (d *decoder) client(r *Record) {
	index := d.index(len(d.clients))
	if index == len(d.clients) {
		name := d.literal()
		d.clients = append(d.clients, Client{name, d.literal()})
		d.owners = append(d.owners, 0)
	}
	d.owners[index] += uint64(d.difference())
	r.Client, r.Owner = d.clients[index], d.owners[index]
}

func (d *decoder) optional(r *Record, head uint64) {
	for i, n := range r.numbers() {
		if head&(firstNumber<<i) != 0 {
			*n = d.number()
		}
	}
	for i, text := range r.texts() {
		if head&(firstText<<i) != 0 {
			*text = d.text()
		}
	}
}

func (d *decoder) text() string {
	index := d.index(len(d.texts))
	if index == len(d.texts) {
		d.texts = append(d.texts, d.literal())
	}
	return d.texts[index]
}
