package volume

import (
	"testing"

	"github.com/ticketing-io/ticketing/internal/bounded/boundedtest"
)

func TestNestedServicesAreRefused(t *testing.T) {
	for _, c := range boundedtest.JSON(MaxSize) {
		c.Text = `{"format":1,"x":` + c.Text + "}"
		boundedtest.Refused(t, c, 1<<20, func(text []byte) error {
			_, _, err := ParseServices(text)
			return err
		})
	}
}
