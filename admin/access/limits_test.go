package access

import (
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/bounded/boundedtest"
)

func TestCredentialsPastTheLimitsAreRefused(t *testing.T) {
	unknown := boundedtest.Case{Name: "unknown keys in many lines", Text: boundedtest.Numbered("k%d=1\n", 4000) + strings.Repeat("\n", 200_000), Error: "line 1: unknown key"}
	for _, c := range append(boundedtest.TOML(maxFile), unknown) {
		boundedtest.Refused(t, c, 8<<20, func(text []byte) error {
			_, err := Parse(text)
			return err
		})
	}
}
