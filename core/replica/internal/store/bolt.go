package store

import (
	"encoding/binary"
	"errors"
	"hash/fnv"
	"os"

	"github.com/hashicorp/raft-wal/metadb"
)

// The format of bbolt's files, from its db.go, page.go and freelist.go. bbolt has checksums only for its
// two meta pages. Damage elsewhere makes it panic, exhaust the memory, or overwrite pages that are in use.
// So it gets only files that parseBolt has accepted. raft-wal's buckets have too few keys for branch pages.
const (
	boltMagic     = 0xed0cdaed
	boltVersion   = 2
	boltHeaderLen = 16 // bytes: of a page, a leaf element and a bucket
	boltMetaLen   = 56 // bytes, without the checksum
	boltLeaf      = 0x02
	boltFreelist  = 0x10
	boltBucket    = 1 // flag of a leaf element
)

var (
	native       = binary.NativeEndian
	errBoltPages = errors.New("invalid database page")
)

type boltMeta struct {
	Magic, Version, PageSize, Flags                        uint32
	Root, Sequence, Freelist, Pages, Transaction, Checksum uint64
}

// database is the content of raft-wal's metadata file.
type database struct {
	transaction uint64
	fellBack    bool              // one meta page is invalid, so a later transaction may be lost
	values      map[string][]byte // of both buckets
}

// keysOf are the keys that each bucket may have.
var keysOf = map[string]map[string]bool{
	metadb.MetaBucket:   {metadb.MetaKey: true},
	metadb.StableBucket: {termKey: true, voteTermKey: true, candidateKey: true},
}

// parseBolt checks everything in a file that bbolt relies on, and returns the content.
func parseBolt(file []byte) (database, error) {
	meta, ok := parseBoltMeta(file, 0)
	pageSize := uint64(os.Getpagesize())
	if ok {
		pageSize = uint64(meta.PageSize)
	}
	other, otherOK := parseBoltMeta(file, pageSize)
	if !ok || otherOK && other.Transaction > meta.Transaction {
		meta = other
	}
	if !ok && !otherOK || pageSize < 2*boltMetaLen || meta.Pages > uint64(len(file))/pageSize {
		return database{}, errors.New("invalid header, or the file is too short")
	}
	p := boltParser{file: file, pageSize: pageSize, seen: make([]bool, meta.Pages)}
	db := database{meta.Transaction, !ok || !otherOK, map[string][]byte{}}
	buckets := p.leaf(p.page(meta.Root), boltBucket)
	for name, keys := range keysOf {
		for key, value := range p.bucket(buckets[name]) {
			p.need(keys[key])
			db.values[key] = value
		}
	}
	p.freelist(p.page(meta.Freelist))
	if !p.need(len(buckets) == len(keysOf)) {
		return database{}, errBoltPages
	}
	return db, nil
}

func parseBoltMeta(file []byte, at uint64) (m boltMeta, ok bool) {
	data := file[min(at+boltHeaderLen, uint64(len(file))):]
	if _, err := binary.Decode(data, native, &m); err != nil {
		return m, false
	}
	sum := fnv.New64a()
	sum.Write(data[:boltMetaLen])
	return m, m.Magic == boltMagic && m.Version == boltVersion && m.Checksum == sum.Sum64()
}

// boltParser reads pages. After the first error, its methods return nothing.
type boltParser struct {
	file     []byte
	pageSize uint64
	seen     []bool // by page ID
	failed   bool
}

// need reports whether this and all earlier conditions hold.
func (p *boltParser) need(condition bool) bool {
	p.failed = p.failed || !condition
	return !p.failed
}

// claim checks that a page exists and has no other use.
func (p *boltParser) claim(id uint64) bool {
	if p.need(id >= 2 && id < uint64(len(p.seen)) && !p.seen[id]) {
		p.seen[id] = true
	}
	return !p.failed
}

// page returns a page with its overflow pages.
func (p *boltParser) page(id uint64) []byte {
	if !p.claim(id) {
		return nil
	}
	page := p.file[id*p.pageSize:]
	p.need(native.Uint64(page) == id)
	overflow := uint64(native.Uint32(page[12:]))
	for i := range overflow {
		if !p.claim(id + 1 + i) {
			return nil
		}
	}
	return page[:(1+overflow)*p.pageSize]
}

// count returns the number of elements in a page. They have the given size in bytes.
func (p *boltParser) count(page []byte, kind uint16, size int) int {
	if !p.need(len(page) >= boltHeaderLen && native.Uint16(page[8:]) == kind) {
		return 0
	}
	if n := int(native.Uint16(page[10:])); p.need(boltHeaderLen+n*size <= len(page)) {
		return n
	}
	return 0
}

func (p *boltParser) freelist(page []byte) {
	for i := range p.count(page, boltFreelist, 8) {
		p.claim(native.Uint64(page[boltHeaderLen+8*i:]))
	}
}

func (p *boltParser) bucket(value []byte) map[string][]byte {
	if !p.need(len(value) >= boltHeaderLen) {
		return nil
	}
	if root := native.Uint64(value); root != 0 {
		return p.leaf(p.page(root), 0)
	}
	inline := value[boltHeaderLen:]
	p.need(len(inline) >= boltHeaderLen && native.Uint64(inline) == 0)
	return p.leaf(inline, 0)
}

// leaf returns the keys and values of a page. They follow the elements in order and without gaps.
func (p *boltParser) leaf(page []byte, flags uint32) map[string][]byte {
	values, previous := map[string][]byte{}, ""
	n := uint64(p.count(page, boltLeaf, boltHeaderLen))
	next := (1 + n) * boltHeaderLen
	for i := range n {
		at := (1 + i) * boltHeaderLen
		key := at + uint64(native.Uint32(page[at+4:]))
		value := key + uint64(native.Uint32(page[at+8:]))
		end := value + uint64(native.Uint32(page[at+12:]))
		if !p.need(native.Uint32(page[at:]) == flags && key == next && end <= uint64(len(page)) && string(page[key:value]) > previous) {
			return nil
		}
		previous, next = string(page[key:value]), end
		values[previous] = page[value:end]
	}
	return values
}
