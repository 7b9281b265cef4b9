package access

import (
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/base/safedecode/safedecodetest"
)

func TestCredentialsPastTheLimitsAreRefused(t *testing.T) {
	unknown := safedecodetest.Case{Name: "unknown keys in many lines", Text: safedecodetest.Numbered("k%d=1\n", 4000) + strings.Repeat("\n", 200_000), Error: "line 1: unknown key"}
	for _, c := range append(safedecodetest.TOML(maxFile), unknown) {
		safedecodetest.Refused(t, c, 8<<20, func(text []byte) error {
			_, err := Parse(text)
			return err
		})
	}
}
