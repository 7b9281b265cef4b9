package volume

import (
	"testing"

	"github.com/ticketing-io/ticketing/internal/base/safedecode/safedecodetest"
)

func TestNestedServicesAreRefused(t *testing.T) {
	for _, c := range safedecodetest.JSON(MaxSize) {
		c.Text = `{"format":1,"x":` + c.Text + "}"
		safedecodetest.Refused(t, c, 1<<20, func(text []byte) error {
			_, _, err := ParseServices(text)
			return err
		})
	}
}
