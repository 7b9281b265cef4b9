package statefile

import (
	"bytes"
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

// record has the members "format" and Spec.Name.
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
	err = errors.Join(json.NewEncoder(e.zip).Encode(members), e.zip.Close())
	return e.buf.Bytes(), err
}

// decode calls merge for the intact records of a file, and returns the number of other bytes. It fails only
// with errNewerFormat.
func decode(data []byte, spec Spec, merge func(json.RawMessage) error) (damaged int, err error) {
	var zip gzip.Reader
	for len(data) > 0 {
		var r record
		rest := bytes.NewReader(data)
		err := readRecord(&zip, rest, &r)
		if r.format() > spec.Format {
			return damaged, errNewerFormat
		}
		if err == nil {
			err = merge(r[spec.Name])
		}
		if err == nil {
			data = data[len(data)-rest.Len():]
			continue
		}
		skipped, _, _ := bytes.Cut(data[1:], []byte(gzipMagic))
		damaged, data = damaged+1+len(skipped), data[1+len(skipped):]
	}
	return damaged, nil
}

// readRecord changes r only if the checksum is right.
func readRecord(zip *gzip.Reader, from *bytes.Reader, r *record) error {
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
