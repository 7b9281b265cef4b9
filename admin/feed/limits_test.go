package feed

import (
	"testing"

	"github.com/ticketing-io/ticketing/internal/base/safedecode/safedecodetest"
)

func TestNestedFramesAreRefused(t *testing.T) {
	for _, c := range safedecodetest.JSON(maxRequest) {
		c.Text = `{"type":"subscribe","x":` + c.Text + "}"
		safedecodetest.Refused(t, c, 1<<20, func(text []byte) error {
			_, _, err := parse(text)
			return err
		})
	}
}
