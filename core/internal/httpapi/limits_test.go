package httpapi

import (
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/bounded/boundedtest"
)

// The API needs no pass of package bounded: a body is small, and no field takes a nested value.
func TestNestedValuesAreRefused(t *testing.T) {
	long := boundedtest.Case{Name: "a long list", Text: "[" + strings.Repeat("1,", maxBody/2-32) + "1]"}
	acquire := operations["acquire"]
	for _, c := range append(boundedtest.JSON(maxBody), long) {
		for _, field := range acquire.optional {
			body := boundedtest.Case{Name: field + " with " + c.Name, Text: `{"key":"a","` + field + `":` + c.Text + "}", Error: "invalid " + field}
			boundedtest.Refused(t, body, 2<<20, func(text []byte) error {
				_, err := acquire.parse(text, time.Time{})
				return err
			})
		}
	}
}
