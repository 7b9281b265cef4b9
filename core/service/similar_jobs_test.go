package service

import (
	"fmt"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/core/wire"
)

func declaration(schedule string, findsSimilar bool) wire.Fields {
	x := wire.Fields{Declaration: wire.Declaration{File: "crontab", FindSimilar: findsSimilar}}
	x.Version, x.Schedule, x.Zone = 1, schedule, "UTC"
	return x
}

func TestSimilarJobsShareTheScheduleAndTheKeyUpToItsLastHyphen(t *testing.T) {
	withMachines(t, func(_ *world, a, b *machine) {
		for key, schedule := range map[string]string{
			"db-dump-11": "@daily", "db-dump-22": "0 0 * * *", "db-dump-33": "@hourly",
			"db-dump-44@web1": "@daily", "db-load-55": "@daily", "db-dump-66": "@daily",
		} {
			a.askToDeclare(key, declaration(schedule, false), Declared)
		}
		b.askToDeclare("db-dump-77", declaration("@daily", true), Declared) // it isn't stored
		got := b.askToDeclare("db-dump-66", declaration("@daily", true), Declared).Ext.Similar
		if got != "db-dump-11 db-dump-22" {
			t.Errorf("got %q", got)
		}
		b.askToDeclare("db-dump-66", declaration("never", true), Failed)
	})
}

func TestTheListOfSimilarJobsFitsIntoItsField(t *testing.T) {
	withMachines(t, func(_ *world, a, _ *machine) {
		stem := strings.Repeat("k", 97) + "-"
		for i := range 20 {
			a.askToDeclare(fmt.Sprint(stem, 10+i), declaration("@daily", false), Declared)
		}
		got := a.askToDeclare(stem+"99", declaration("@daily", true), Declared).Ext.Similar
		if len(got) > wire.MaxSimilar || len(strings.Fields(got)) != 17 {
			t.Errorf("got %d bytes: %s", len(got), got)
		}
	})
}
