package adminclient

import (
	"bytes"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/bounded/boundedtest"
)

func TestAnswersPastTheLimitsAreRefused(t *testing.T) {
	for _, c := range append(boundedtest.JSON(maxResponse),
		boundedtest.Case{Name: "a long list", Text: "[" + strings.Repeat("0,", 500_000) + "0]", Error: boundedtest.ManyEntries},
		boundedtest.Case{Name: "a long text", Text: `"` + strings.Repeat("a", maxResponse) + `"`, Error: "too large: the limit is 4194304 bytes"},
	) {
		boundedtest.Refused(t, c, 40<<20, func(text []byte) error { return Decode(new([][256]byte))(bytes.NewReader(text)) })
	}
}
