package display

import (
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/duration"
)

var unitSpaces = strings.NewReplacer("µs", " µs ", "ms", " ms ", "s", " s ", "m", " min ", "h", " h ", "d", " d ")

// Spoken formats a duration for a sentence, with at most two units: "4 min 10 s".
func Spoken(d time.Duration) string {
	return strings.TrimSpace(unitSpaces.Replace(duration.Measured(d)))
}
