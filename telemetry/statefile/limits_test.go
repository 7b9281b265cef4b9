package statefile

import (
	"bytes"
	"compress/gzip"
	"errors"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/base/safedecode/safedecodetest"
)

// Each entry of two bytes would become an Event.
func TestRecordsPastTheLimitsAreRefused(t *testing.T) {
	long := safedecodetest.Case{Name: "a long list", Text: "[" + strings.Repeat("0,", 500_000) + "0]", Error: safedecodetest.ManyEntries}
	for _, c := range append(safedecodetest.JSON(recordMax), long) {
		var packed bytes.Buffer
		zip := gzip.NewWriter(&packed)
		_, err := zip.Write([]byte(`{"format":1,"history":{"events":` + c.Text + "}}"))
		if err := errors.Join(err, zip.Close()); err != nil {
			t.Fatal(err)
		}
		c.Text = packed.String()
		safedecodetest.Refused(t, c, 16<<20, func(data []byte) error {
			return readRecord(new(gzip.Reader), bytes.NewReader(data), new(record))
		})
	}
}
