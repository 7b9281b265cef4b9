package logs

import (
	"io"

	"github.com/ticketing-io/ticketing/internal/base/display"
)

// printable escapes characters that could control a terminal or are invisible.
type printable struct{ w io.Writer }

// Write writes one line.
func (p printable) Write(line []byte) (int, error) {
	if _, err := p.w.Write(display.JSON(line)); err != nil {
		return 0, err
	}
	return len(line), nil
}
