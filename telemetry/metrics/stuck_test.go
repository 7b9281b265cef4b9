package metrics

import (
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/telemetry/stuck"
)

func TestStuckLocksAreCountedByNamespaceWithoutTheirKeys(t *testing.T) {
	m, orders := New(Config{}), &service.Namespace{Prefix: "order:"}
	report := stuck.Report{Locks: []stuck.Lock{
		{Grant: service.Key{Key: "order:secret-1"}, AlertsSince: time.Now()},
		{Grant: service.Key{Key: "order:secret-2"}, AlertsSince: time.Now()},
		{Grant: service.Key{Key: "secret-that-has-only-a-row"}},
	}}
	m.Watch(Sources{
		Namespaces: func() []service.NamespaceUse { return []service.NamespaceUse{{Namespace: orders}} },
		Stuck:      func() stuck.Report { return report },
	})
	for prefix, want := range map[string]float64{"order:*": 2, "*": 0} {
		if got := value(t, m, "ticketing_namespace_stuck_locks", prefix); got != want {
			t.Errorf("%s: got %v, want %v", prefix, got, want)
		}
	}
	if strings.Contains(scrape(t, m, "text/plain").Body.String(), "secret-") {
		t.Error("a metric has a key")
	}
}
