package history

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/units"
)

func TestAScanReportsTheHoldsBeyondItsLimitAsAGap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := locks{Store: New(mib)}
		for range 5 {
			l.hold("k", "web", time.Second)
		}
		visited := 0
		gaps := l.Scan(Query{Key: "k", Since: ago(time.Hour), Until: ago(0), Limit: 3}, func(*Event) { visited++ })
		if visited != 3 || len(gaps) != 1 || gaps[0] != (units.MicroSpan{From: ago(time.Hour), To: ago(3 * time.Second)}) {
			t.Errorf("got %d holds and the gaps %v", visited, gaps)
		}
	})
}
