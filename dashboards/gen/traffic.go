package main

import "github.com/grafana/grafana-foundation-sdk/go/dashboard"

// The metrics of each namespace's locks.
const (
	acquiresTotal  = "ticketing_namespace_acquires_total"
	lostLocksTotal = "ticketing_namespace_lost_locks_total"
	waitSeconds    = "ticketing_namespace_wait_duration_seconds" // without standbys
	holdSeconds    = "ticketing_namespace_hold_duration_seconds"
)

// Matchers for the outcome of an acquire.
const (
	// finished leaves out the acquires that continue at another node, which counts them again.
	finished = `outcome!~"redirected|interrupted"`
	// unsuccessful leaves out what the client or an admin has asked for, such as a cancellation or a paused job.
	unsuccessful = `outcome=~"timeout|busy|rejected|unknown|exhausted"`
)

var outcomeColors = map[string]string{
	"granted": good, "reclaimed": "light-green", "timeout": "yellow", "skipped": quiet, "cancelled": "light-blue", "disconnected": grey,
	"busy": bad, "unknown": "dark-red", "rejected": warning, "exhausted": "dark-orange", "paused": "light-purple",
}

// traffic shows the rate, the errors and the latency of the selected namespaces.
func traffic() []*dashboard.Panel {
	byOutcome := withLeader(rate(acquiresTotal, "outcome", selected, finished))
	return []*dashboard.Panel{
		graph(panel{
			id: 17, title: "Acquires by outcome", unit: perSecond, width: 6, height: 7, more: contentionUID,
			about: "Finished acquires per second. Each call counts once, however often its client polls. " +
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
				"lost: the holder of an expired lock later tried to renew or release it, so it may have worked without the lock.",
			queries: []query{
				{expr: withLeader(rate("ticketing_namespace_expiries_total", "", selected)), legend: "expired"},
				{expr: withLeader(rate(lostLocksTotal, "", selected)), legend: "lost"},
			},
		}, belowLine("expired"), colored(map[string]string{"expired": quiet, "lost": bad})),
	}
}

func failedAcquires() *dashboard.Panel {
	all := withLeader(rate(acquiresTotal, "", selected, finished))
	shares := rate(acquiresTotal, "outcome", selected, unsuccessful) + " / on () group_left () " + all
	return graph(panel{
		id: 106, title: "Failed acquires", unit: ratio, width: 6, height: 7, more: contentionUID,
		about: "Share of the acquires that failed. timeout: the lock didn't become free in time. busy: the server has reached a limit. " +
			"rejected: by the rules of a namespace or a job. unknown: the leader changed, and the lock may be held until its lease ends.",
		queries: []query{{expr: nonZeroWhile(shares, all, "outcome"), legend: "{{outcome}}"}},
	}, bars, colored(outcomeColors))
}

var percentileColors = map[string]string{"median": good, "p90": quiet, "p99": "purple"}

// percentiles returns the queries for a histogram of the selected namespaces.
func percentiles(histogram string) []query {
	of := func(percent float64) string { return withLeader(percentile(percent, histogram, "", selected)) }
	return []query{{expr: of(50), legend: "median"}, {expr: of(90), legend: "p90"}, {expr: of(99), legend: "p99"}}
}
