package statefile

import (
	"bufio"
	"bytes"
	"compress/flate"
	"compress/gzip"
	"encoding/json"
	"errors"
	"io"
	"strconv"

	"github.com/ticketing-io/ticketing/internal/base/safedecode"
)

// A file is a series of gzip members. Each has one record as a line of JSON, and its own checksum.
// Records can repeat each other, and any of them can be missing.
const (
	gzipMagic = "\x1f\x8b\x08"
	// recordMax is the limit for an uncompressed record in bytes. Usual ones have up to 200 KiB.
	recordMax = 32 << 20
)

var (
	errNewerFormat = errors.New("a newer version wrote the file")
	errNoFormat    = errors.New("the record has no format")
)

// record has the members "format" and Spec.Name, and may have "minor".
type record map[string]json.RawMessage

// format returns 0 if the record has no valid one.
func (r record) format() int {
	n, _ := strconv.Atoi(string(r["format"]))
	return n
}

// encoder creates records. It reuses its buffers.
type encoder struct {
	buf bytes.Buffer
	zip *gzip.Writer
}

// encode returns a record, which is valid until the next call.
func (e *encoder) encode(spec Spec, part any) (_ []byte, err error) {
	if e.zip == nil {
		if e.zip, err = gzip.NewWriterLevel(nil, gzip.BestSpeed); err != nil {
			return nil, err
		}
	}
	e.buf.Reset()
	e.zip.Reset(&e.buf)
	members := map[string]any{"format": spec.Format, spec.Name: part}
	if spec.Minor > 0 {
		members["minor"] = spec.Minor
	}
	err = errors.Join(json.NewEncoder(e.zip).Encode(members), e.zip.Close())
	return e.buf.Bytes(), err
}

// source reads a file from an offset on. It remembers an error of the disk, which must not pass for damage, because the next
// rewrite would then replace intact records.
type source struct {
	file   io.ReaderAt
	offset int64
	err    error
}

// Read implements io.Reader.
func (s *source) Read(p []byte) (int, error) {
	n, err := s.file.ReadAt(p, s.offset)
	s.offset += int64(n)
	if err != nil && !errors.Is(err, io.EOF) {
		s.err = err
	}
	return n, err
}

// decode calls merge for the intact records of a file, and returns the number of other bytes. It has only one record in memory at
// a time. It fails with errNewerFormat, or if the file can't be read.
func decode(file io.ReaderAt, spec Spec, merge func(json.RawMessage) error) (damaged int, err error) {
	var zip gzip.Reader
	from := &source{file: file}
	in := bufio.NewReader(from)
	for {
		skipped, found := skipToRecord(in)
		damaged += skipped
		if !found || from.err != nil {
			return damaged, from.err
		}
		start := from.offset - int64(in.Buffered())
		var r record
		err := readRecord(&zip, in, &r)
		if r.format() > spec.Format {
			return damaged, errNewerFormat
		}
		if err == nil {
			err = merge(r[spec.Name])
		}
		if err != nil { // the attempt may have read into the next record
			damaged++
			from.offset = start + 1
			in.Reset(from)
		}
	}
}

// skipToRecord skips the bytes before the next place where a record can begin.
func skipToRecord(in *bufio.Reader) (skipped int, found bool) {
	for ; ; skipped++ {
		next, err := in.Peek(len(gzipMagic))
		if err != nil {
			return skipped + len(next), false
		}
		if string(next) == gzipMagic {
			return skipped, true
		}
		_, _ = in.Discard(1) // the byte is in the buffer
	}
}

// readRecord changes r only if the checksum is right.
func readRecord(zip *gzip.Reader, from flate.Reader, r *record) error {
	if err := zip.Reset(from); err != nil {
		return err
	}
	zip.Multistream(false)
	line, err := io.ReadAll(io.LimitReader(zip, recordMax))
	if err != nil {
		return err
	}
	if len(line) == recordMax {
		return bytes.ErrTooLarge
	}
	if err := safedecode.Records.JSON(line, r); err != nil {
		return err
	}
	if r.format() < 1 {
		return errNoFormat
	}
	return nil
}
