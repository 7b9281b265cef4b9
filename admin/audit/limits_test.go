package audit

import (
	"testing"

	"github.com/ticketing-io/ticketing/internal/bounded/boundedtest"
)

func TestNestedLinesAreRefused(t *testing.T) {
	for _, c := range boundedtest.JSON(maxLine) {
		boundedtest.Refused(t, c, 1<<20, func(text []byte) error {
			_, err := parse(text)
			return err
		})
	}
}
