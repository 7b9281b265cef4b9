package notify

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/lock"
)

func TestATeamGetsOnlyTheGroupsOfItsNamespaces(t *testing.T) {
	receivers := []config.Target{receiver("chat", config.FormatSlack, "billing/"), receiver("pager", config.FormatPagerDuty, "billing/")}
	inWorld(t, receivers, func(w *world) {
		w.fleet = newTable()
		f := &fleet{world: w, open: incidents{}}
		for _, name := range []string{"billing/invoices", "billing/eu/export", "data/export"} {
			f.report(hourly(name), lock.Failed, webMachines(0, 3)...)
		}
		f.pass(time.Minute)

		f.wantPages(1, `"billing/invoices" fails on 3 of 3 hosts`)
		if strings.Contains(fmt.Sprint(f.messages), "export") {
			t.Errorf("the chat has got %+v", f.messages)
		}
		f.wantMessages(1, "fails on 3 of 3 hosts")
	})
}
