package contention

import (
	"encoding/binary"
	"errors"
	"math"
)

// packer writes the varints, names and histograms of which buckets consist.
type packer struct {
	data    []byte
	indexes map[string]int
}

func (w *packer) number(values ...int64) {
	for _, v := range values {
		w.data = binary.AppendUvarint(w.data, uint64(max(0, v)))
	}
}

func (w *packer) names(names ...string) {
	if w.indexes == nil {
		w.indexes = make(map[string]int)
	}
	for _, name := range names {
		index, known := w.indexes[name]
		if known {
			w.number(int64(index))
			continue
		}
		w.number(int64(len(w.indexes)), int64(len(name)))
		w.data = append(w.data, name...)
		w.indexes[name] = len(w.indexes)
	}
}

func (w *packer) histogram(h *Histogram) {
	var used []int64
	for bin, count := range h.bins {
		if count > 0 {
			used = append(used, int64(bin), int64(count))
		}
	}
	w.number(h.Max, int64(len(used)/2))
	w.number(used...)
}

var errDamaged = errors.New("a bucket of the contention profile is damaged")

// unpacker reads what a packer wrote. After an error, it returns zeros.
type unpacker struct {
	data  []byte
	names []string
	err   error
}

func (r *unpacker) more() bool { return len(r.data) > 0 }

func (r *unpacker) number() int64 { return r.numberBelow(math.MaxInt64) }

func (r *unpacker) numberBelow(limit int64) int64 {
	v, n := binary.Uvarint(r.data)
	if n <= 0 || v >= uint64(limit) {
		r.data, r.err = nil, errDamaged
		return 0
	}
	r.data = r.data[n:]
	return int64(v)
}

func (r *unpacker) name() string {
	index := int(r.numberBelow(int64(len(r.names)) + 1))
	if index < len(r.names) {
		return r.names[index]
	}
	r.names = append(r.names, string(r.bytes(maxKeyBytes)))
	return r.names[index]
}

// bytes reads a length up to limit, and returns that many bytes without copying them.
func (r *unpacker) bytes(limit int64) (data []byte) {
	length := r.numberBelow(limit + 1)
	if length > int64(len(r.data)) {
		r.data, r.err = nil, errDamaged
	}
	if r.err != nil || length == 0 {
		return nil
	}
	data, r.data = r.data[:length], r.data[length:]
	return data
}

// histogram replaces h.
func (r *unpacker) histogram(h *Histogram) {
	*h = Histogram{Max: r.number(), bins: h.bins[:0]}
	for range r.numberBelow(maxBins + 1) {
		h.addToBin(int(r.numberBelow(maxBins)), uint32(r.numberBelow(math.MaxUint32+1)))
	}
}
