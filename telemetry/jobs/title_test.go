package jobs

import (
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

func TestAJobIsNamedAndFoundByItsLabelAndItsFile(t *testing.T) {
	j := &lock.Job{Key: "php-1", Declarations: []lock.Declaration{{File: "/etc/cron.d/shop2"}, {File: "/etc/cron.d/shop"}}}
	if Title(j) != `"php-1"` {
		t.Errorf("without a label: got %s", Title(j))
	}
	j.Description.Label = "artisan\nschedule:run"
	if Title(j) != `"php-1" (artisan schedule:run, in /etc/cron.d/shop)` {
		t.Errorf("got %s", Title(j))
	}

	all := listed{{Job: j, State: Idle}, {Job: &lock.Job{Key: "other"}, State: Idle}}
	if !strings.HasPrefix(rowsOf(t, all, Filter{Grouped: true}), "php-1") || !strings.HasPrefix(rowsOf(t, all, Filter{}), "other") {
		t.Error("only the list for people is sorted by label")
	}
	for _, text := range []string{"php", "Artisan sch", "shop2"} {
		got := rowsOf(t, all, Filter{Text: text})
		if got != "php-1" {
			t.Errorf("%q finds %q", text, got)
		}
	}
}

func TestACaveatIsShownOnlyAsTheServersOwnText(t *testing.T) {
	for code, want := range map[string]string{"": "", CaveatPipe: "in a pipe", "<b>": "may not show whether its work succeeded"} {
		got := Explained(&lock.Job{Description: lock.Description{Caveat: code}}, time.Now(), nil).Caveat
		if !strings.Contains(got, want) || strings.Contains(got, "<b>") || (got == "") != (code == "") {
			t.Errorf("%q: got %q", code, got)
		}
	}
}
