package requests

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/units"
)

func TestOnlyRolloutsAreMarked(t *testing.T) {
	// passed returns how many of some seconds have passed.
	passed := func(now int, seconds ...int) int {
		n, _ := slices.BinarySearch(seconds, now+1)
		return n
	}
	pod := func(version, number int) string { return fmt.Sprintf("web-7d9f8b6c5%d-x%04d app", version, number) }
	host := func(version, number int) string { return fmt.Sprintf("ip-%d-%d app", version, number) }
	for name, test := range map[string]struct {
		client func(now, i int) string // of four
		want   []int64
	}{
		"a slow rollout":                {func(now, i int) string { return pod(passed(now, 300+200*i), i) }, []int64{300}},
		"a deploy soon after the start": {func(now, i int) string { return pod(passed(now, 90), i) }, []int64{90}},
		"a rollback":                    {func(now, i int) string { return pod(passed(now, 300, 600)%2, i) }, []int64{300, 600}},
		"new hosts":                     {func(now, i int) string { return host(passed(now, 300+40*i), i) }, []int64{300}},
		"evicted pods":                  {func(now, i int) string { return pod(0, i+4*passed(now, 300)) }, nil},
		"more hosts":                    {func(now, i int) string { return host(0, i*passed(now, 300)) }, nil},
		"recycled hosts":                {func(now, i int) string { return host((now+120*i)/480, i) }, nil},
		"recycled workers":              {func(now, _ int) string { return fmt.Sprint("web worker ", passed(now, 300)) }, nil},
		"a job for each commit":         {func(now, _ int) string { return []string{pod(now/300, 0), "other"}[min(1, now%300/20)] }, nil},
		"a CronJob":                     {func(now, _ int) string { return fmt.Sprintf("sync-%d-x2k9p app", 29_000_000+now/600) }, nil},
		"a job's next runners":          {func(now, _ int) string { return host(now/240, 0) }, nil},
	} {
		synctest.Test(t, func(t *testing.T) {
			l, start := newLeader(t), time.Now()
			during(20*time.Minute, func() {
				now := int(time.Since(start).Seconds())
				l.lock(test.client(now, now%4), "k", ms)
			})
			var got []int64
			for _, o := range l.since(start, "").Rollouts {
				got = append(got, int64((o.At-units.UnixMillis(start))/second))
			}
			if !slices.Equal(got, test.want) {
				t.Errorf("%s: got rollouts after %v seconds, want %v", name, got, test.want)
			}
		})
	}
}
