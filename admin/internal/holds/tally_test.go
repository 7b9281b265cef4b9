package holds

import (
	"fmt"
	"testing"
)

func TestATallyChartsEachHoldAndCountsALimitedNumberOfClients(t *testing.T) {
	const holds = maxNames + 1
	var tally Tally
	for i := range holds {
		tally.add(&use{Span: Span{10, 25}, client: fmt.Sprint("pod-", i), key: "ledger", within: Span{0, 10 * chartParts}})
	}
	if want := [chartParts]int{1: holds, 2: holds}; tally.Chart != want {
		t.Errorf("got the chart %v", tally.Chart)
	}
	if tally.Clients != maxNames || tally.KeyCount != holds {
		t.Errorf("got %d clients, and %d holds of the key", tally.Clients, tally.KeyCount)
	}
}
