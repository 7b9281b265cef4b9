package httpapi

import (
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/safedecode/safedecodetest"
)

// The API needs no pass of package safedecode: no field takes a nested value, except the limited list of a batch.
func TestNestedValuesAreRefused(t *testing.T) {
	long := safedecodetest.Case{Name: "a long list", Text: "[" + strings.Repeat("1,", maxBody/2-32) + "1]"}
	acquire := operations["acquire"]
	for _, c := range append(safedecodetest.JSON(maxBody), long) {
		for _, field := range acquire.optional {
			body := safedecodetest.Case{Name: field + " with " + c.Name, Text: `{"key":"a","` + field + `":` + c.Text + "}", Error: "invalid " + field}
			safedecodetest.Refused(t, body, 2<<20, func(text []byte) error {
				_, err := parsed(acquire, text, time.Time{})
				return err
			})
		}
	}
}

func TestLongListOfEntriesIsRefusedWithLittleMemory(t *testing.T) {
	text := `{"locks":[` + strings.Repeat("1,", maxBatchBody/2-32) + "1]}"
	safedecodetest.Refused(t, safedecodetest.Case{Name: "a long list", Text: text, Error: "split them"}, 2<<20, func(text []byte) error {
		_, err := parsed(operations["renew"], text, time.Time{})
		return err
	})
}
