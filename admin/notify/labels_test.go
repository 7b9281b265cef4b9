package notify

import (
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

func TestAPageHasTheLabelAsTextAndKeepsItsKey(t *testing.T) {
	withFleet(t, func(f *fleet) {
		l := cronLine{"php", "@daily", day}
		describe := func(machine, label string) {
			applyNow(f.fleet, lock.Command{Kind: lock.KindDescribe, Key: "php@" + machine, Description: &lock.Description{Label: label}})
		}
		f.report(l, lock.Failed, "web-0")
		describe("web-0", "artisan\n<!channel>")
		f.pass(5 * time.Minute)
		f.wantPages(1, `job "php@web-0" (artisan `)
		text := f.messages[len(f.messages)-1].Text
		if strings.Contains(text, "<!channel>") || !strings.Contains(text, "(artisan ") {
			t.Errorf("got %s", text)
		}

		describe("web-0", "artisan schedule:run")
		f.report(l, lock.Failed, "web-1")
		f.pass(20 * time.Minute)
		f.wantPages(1, `"php" (artisan schedule:run) fails on 2 of 2 hosts`)
		if len(f.pages) != 1 {
			t.Errorf("another label has paged again: %+v", f.pages)
		}
	})
}
