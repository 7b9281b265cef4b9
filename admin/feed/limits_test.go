package feed

import (
	"testing"

	"github.com/ticketing-io/ticketing/internal/bounded/boundedtest"
)

func TestNestedFramesAreRefused(t *testing.T) {
	for _, c := range boundedtest.JSON(maxRequest) {
		c.Text = `{"type":"subscribe","x":` + c.Text + "}"
		boundedtest.Refused(t, c, 1<<20, func(text []byte) error {
			_, _, err := parse(text)
			return err
		})
	}
}
