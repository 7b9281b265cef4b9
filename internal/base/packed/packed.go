// Package packed encodes rows of numbers and names compactly. A number is a varint. A name is its index among the different names
// so far, and a new one is followed by its length and its bytes.
package packed

import (
	"encoding/binary"
	"errors"
	"math"
)

// ErrDamaged means that the data isn't what a Writer wrote.
var ErrDamaged = errors.New("the stored counts are damaged")

// Writer appends to Data. Its zero value is ready for use.
type Writer struct {
	Data    []byte
	indexes map[string]int
}

// Number writes numbers. A negative one becomes 0.
func (w *Writer) Number(values ...int64) {
	for _, v := range values {
		w.Data = binary.AppendUvarint(w.Data, uint64(max(0, v)))
	}
}

// Names writes texts that are likely to be repeated.
func (w *Writer) Names(names ...string) {
	if w.indexes == nil {
		w.indexes = make(map[string]int)
	}
	for _, name := range names {
		index, known := w.indexes[name]
		if known {
			w.Number(int64(index))
			continue
		}
		w.Number(int64(len(w.indexes)), int64(len(name)))
		w.Data = append(w.Data, name...)
		w.indexes[name] = len(w.indexes)
	}
}

// Bytes writes data after its length.
func (w *Writer) Bytes(data []byte) {
	w.Number(int64(len(data)))
	w.Data = append(w.Data, data...)
}

// Reader consumes Data. After an error, it returns zeros.
type Reader struct {
	Data  []byte
	Err   error
	names []string
}

// More reports whether any data is left.
func (r *Reader) More() bool { return len(r.Data) > 0 }

// Number reads a number.
func (r *Reader) Number() int64 { return r.NumberBelow(math.MaxInt64) }

// NumberBelow reads a number, which must be less than limit.
func (r *Reader) NumberBelow(limit int64) int64 {
	v, n := binary.Uvarint(r.Data)
	if n <= 0 || v >= uint64(limit) {
		r.Data, r.Err = nil, ErrDamaged
		return 0
	}
	r.Data = r.Data[n:]
	return int64(v)
}

// Name reads a name.
func (r *Reader) Name() string {
	index := int(r.NumberBelow(int64(len(r.names)) + 1))
	if index == len(r.names) {
		r.names = append(r.names, string(r.Bytes(int64(len(r.Data)))))
	}
	return r.names[index]
}

// Bytes reads a length up to limit, and returns that many bytes without copying them.
func (r *Reader) Bytes(limit int64) (data []byte) {
	length := r.NumberBelow(limit + 1)
	if length > int64(len(r.Data)) {
		r.Data, r.Err = nil, ErrDamaged
	}
	if r.Err != nil || length == 0 {
		return nil
	}
	data, r.Data = r.Data[:length], r.Data[length:]
	return data
}
