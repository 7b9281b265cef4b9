package audit

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"time"
)

// Report describes the valid lines of a log.
type Report struct {
	Lines uint64
	Last  string    // hash of the last line; compare it later to detect lines that were cut off
	Began time.Time // of the first line
}

// Verify checks all lines of a log and their order. Its error names the first invalid line.
func Verify(r io.Reader) (Report, error) {
	var report Report
	err := eachLine(r, func(l Line, _ int) {
		if l.Seq == 1 {
			report.Began = l.At
		}
		report.Lines, report.Last = l.Seq, l.Hash
	})
	return report, err
}

// errIncomplete means that the last line has no newline.
var errIncomplete = errors.New("the last line is incomplete: the server stopped while writing it")

// eachLine calls f with each line and its size in bytes, up to the first invalid one.
func eachLine(r io.Reader, f func(l Line, size int)) error {
	lines := bufio.NewReaderSize(r, maxLine+1)
	var before Line
	for n := uint64(1); ; n++ {
		data, err := lines.ReadSlice('\n')
		switch {
		case errors.Is(err, io.EOF) && len(data) == 0:
			return nil
		case errors.Is(err, io.EOF):
			return fmt.Errorf("line %d: %w", n, errIncomplete)
		case errors.Is(err, bufio.ErrBufferFull):
			return fmt.Errorf("line %d: longer than %d bytes", n, maxLine)
		case err != nil:
			return fmt.Errorf("line %d: %w", n, err)
		}
		l, err := parse(data)
		if err == nil {
			err = l.follows(&before)
		}
		if err != nil {
			return fmt.Errorf("line %d: %w", n, err)
		}
		f(l, len(data))
		before = l
	}
}
