package main

import "github.com/grafana/grafana-foundation-sdk/go/dashboard"

// The metrics of each namespace's locks.
const (
	failuresTotal  = "ticketing_namespace_failures_total"
	acquiresTotal  = "ticketing_namespace_acquires_total"
	lostLocksTotal = "ticketing_namespace_lost_locks_total"
	waitSeconds    = "ticketing_namespace_wait_duration_seconds" // without standbys
	holdSeconds    = "ticketing_namespace_hold_duration_seconds"
)

// finished leaves out the acquires that continue at another node, which counts them again.
const finished = `outcome!~"redirected|interrupted"`

var failureColors = map[string]string{"failed_try": "yellow", "timeout": warning, "rejected": bad}

var outcomeColors = map[string]string{
	"granted": good, "reclaimed": "light-green", notGranted: "yellow", "skipped": quiet, "cancelled": "light-blue", "disconnected": grey,
	"busy": bad, "unknown": "dark-red", "rejected": warning, "exhausted": "dark-orange", "paused": "light-purple",
}

// traffic shows the rate, the errors and the latency of the selected namespaces.
// notGranted replaces the metric's outcome timeout, which also covers failed tries.
const notGranted = "timeout or failed try"

func traffic() []*dashboard.Panel {
	byOutcome := withLeader(rate(acquiresTotal, "outcome", selected, finished))
	byOutcome = `label_replace(` + byOutcome + `, "outcome", "` + notGranted + `", "outcome", "timeout")`
	return []*dashboard.Panel{
		graph(panel{
			id: 17, title: "Acquires by outcome", unit: perSecond, width: 6, height: 7, more: contentionUID,
			about: "Finished acquires per second. Each call counts once, however often its client polls. " +
				"The timeouts include standbys that weren't needed. " +
				"skipped: the job's scheduled run had already succeeded. reclaimed: granted during a failover.",
			queries: []query{{expr: nonZero(byOutcome, "outcome"), legend: "{{outcome}}"}},
		}, bars, colored(outcomeColors)),
		failedAcquires(),
		graph(panel{
			id: 107, title: "Wait time percentiles", unit: seconds, width: 6, height: 7, more: contentionUID,
			about:   "How long clients waited for the locks that they got. Standbys aren't included." + estimated,
			queries: percentiles(waitSeconds),
		}, logarithmic, colored(percentileColors)),
		graph(panel{
			id: 108, title: "Expired and lost locks", unit: perSecond, width: 6, height: 7, more: contentionUID,
			about: "expired: the lease ran out, because the holder crashed, stalled or let it run out on purpose. " +
				"lost: the holder was still at work when its lock expired, or when its library gave the lock up.",
			queries: []query{
				{expr: withLeader(rate("ticketing_namespace_expiries_total", "", selected)), legend: "expired"},
				{expr: withLeader(rate(lostLocksTotal, "", selected)), legend: "lost"},
			},
		}, belowLine("expired"), colored(map[string]string{"expired": quiet, "lost": bad})),
	}
}

func failedAcquires() *dashboard.Panel {
	all := withLeader(rate(acquiresTotal, "", selected, finished))
	shares := rate(failuresTotal, "reason", selected) + " / on () group_left () " + all
	return graph(panel{
		id: 106, title: "Failed acquires", unit: ratio, width: 6, height: 7, more: contentionUID,
		about: "Share of the acquires that failed. failed_try: the lock was held, and the client didn't want to wait. " +
			"timeout: the client waited in vain. rejected: by a limit or a rule, or because the leader changed. Standbys aren't included.",
		queries: []query{{expr: nonZeroWhile(shares, all, "reason"), legend: "{{reason}}"}},
	}, bars, colored(failureColors))
}

var percentileColors = map[string]string{"median": good, "p90": quiet, "p99": "purple"}

// percentiles returns the queries for a histogram of the selected namespaces.
func percentiles(histogram string) []query {
	of := func(percent float64) string { return withLeader(percentile(percent, histogram, "", selected)) }
	return []query{{expr: of(50), legend: "median"}, {expr: of(90), legend: "p90"}, {expr: of(99), legend: "p99"}}
}
