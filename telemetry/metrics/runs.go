package metrics

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
)

// runCounts counts ended runs by their lock.Ending.
type runCounts [lock.Interrupted + 1]uint64

func (c *runCounts) send(ch chan<- prometheus.Metric, to sendFunc, prefix string) {
	for ending := lock.Succeeded; ending <= lock.Interrupted; ending++ {
		if ending != lock.Missed { // a missed period has no run
			to(ch, float64(c[ending]), prefix, ending.String())
		}
	}
}

// RunEnded counts a run of a job.
func (l *Locks) RunEnded(e *service.RunEvent) {
	l.buffer.mu.Lock()
	defer l.buffer.mu.Unlock()
	l.countInNamespace(e.Namespace, func(c *NamespaceCounts) { c.runs[e.Run.Plain().Ending]++ })
}
