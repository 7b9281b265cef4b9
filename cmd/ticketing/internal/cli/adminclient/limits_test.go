package adminclient

import (
	"bytes"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/base/safedecode/safedecodetest"
)

func TestAnswersPastTheLimitsAreRefused(t *testing.T) {
	for _, c := range append(safedecodetest.JSON(maxResponse),
		safedecodetest.Case{Name: "a long list", Text: "[" + strings.Repeat("0,", 500_000) + "0]", Error: safedecodetest.ManyEntries},
		safedecodetest.Case{Name: "a long text", Text: `"` + strings.Repeat("a", maxResponse) + `"`, Error: "too large: the limit is 4194304 bytes"},
	) {
		safedecodetest.Refused(t, c, 40<<20, func(text []byte) error { return Decode(new([][256]byte))(bytes.NewReader(text)) })
	}
}
