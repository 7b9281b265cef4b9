package holds

import (
	"fmt"
	"testing"

	"github.com/ticketing-io/ticketing/admin/apitypes"
)

func TestATallyChartsEachHoldAndCountsALimitedNumberOfClients(t *testing.T) {
	const holds = maxNames + 1
	var tally Tally
	for i := range holds {
		within := apitypes.Span{From: 0, To: 10 * chartParts}
		held := apitypes.Span{From: 10, To: 25}
		tally.add(&use{Span: held, client: fmt.Sprint("pod-", i), key: "ledger", within: within})
	}
	if want := [chartParts]int{1: holds, 2: holds}; tally.Chart != want {
		t.Errorf("got the chart %v", tally.Chart)
	}
	if tally.Clients != maxNames || tally.KeyCount != holds {
		t.Errorf("got %d clients, and %d holds of the key", tally.Clients, tally.KeyCount)
	}
}
