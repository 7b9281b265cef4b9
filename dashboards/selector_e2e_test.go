//go:build e2e

package dashboards_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

// If the selector lost a dead cluster, Grafana would show another one instead.
func TestTheSelectorOffersDeadClusters(t *testing.T) {
	t.Parallel()
	const day = 24 * time.Hour
	now := time.Now().Truncate(time.Second)
	var r recording
	add := func(name, job string, value int, ago time.Duration) {
		fmt.Fprintf(&r, "%s{job=%q,instance=\"a\"} %d %d\n", name, job, value, now.Add(-ago).Unix())
	}
	scraped := func(job string, ago time.Duration) {
		add("up", job, 1, ago)
		add("ticketing_build_info", job, 1, ago)
	}
	scraped("ticketing-removed", 3*day)
	scraped("locks-removed", 3*day)
	scraped("ticketing-dead", 3*day)
	scraped("locks-dead", 3*day)
	scraped("ticketing-without-pods", 5*time.Hour)
	scraped("ticketing", 0)
	scraped("locks", 0)
	for _, job := range []string{"ticketing-dead", "locks-dead", "ticketing-wrong-token", "postgres-dead"} {
		add("up", job, 0, 0)
	}
	add("up", "postgres", 1, 0)
	p := backfill(t, &r)

	current := []string{
		"locks", "locks-dead", "ticketing", "ticketing-dead", "ticketing-without-pods", "ticketing-wrong-token",
	}
	for timeRange, want := range map[time.Duration][]string{
		time.Hour: current,
		4 * day:   slices.Concat(current, []string{"locks-removed", "ticketing-removed"}),
	} {
		slices.Sort(want)
		got := p.options("job", strings.NewReplacer("${__range_s}", fmt.Sprint(timeRange.Seconds())), now)
		if !slices.Equal(got, want) {
			t.Errorf("in the last %v: got %v, want %v", timeRange, got, want)
		}
	}
}
