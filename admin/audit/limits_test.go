package audit

import (
	"testing"

	"github.com/ticketing-io/ticketing/internal/base/safedecode/safedecodetest"
)

func TestNestedLinesAreRefused(t *testing.T) {
	for _, c := range safedecodetest.JSON(maxLine) {
		safedecodetest.Refused(t, c, 1<<20, func(text []byte) error {
			_, err := parse(text)
			return err
		})
	}
}
