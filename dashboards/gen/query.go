package main

import (
	"fmt"
	"strings"
)

// The dashboards use no histogram_quantile. It interpolates within a bucket, and so shows 119 s for
// a wait of 69 s. A mean, a heatmap and the share above a bucket's bound are exact.

// window is the range that Grafana chooses for rates. It covers at least four scrapes.
const window = "$__rate_interval"

// query is a PromQL expression of a panel.
type query struct {
	expr, legend string
	exemplars    bool // show exemplars, which link to traces
}

// series selects a metric of all nodes of the selected cluster.
func series(name string, matchers ...string) string {
	return name + "{" + strings.Join(append([]string{`job="$job"`}, matchers...), ",") + "}"
}

// aggregate aggregates an expression, by labels if there are any.
func aggregate(operator, by, expr string) string {
	if by == "" {
		return operator + "(" + expr + ")"
	}
	return operator + " by (" + by + ") (" + expr + ")"
}

// highest returns the maximum of a gauge on any node, by labels if there are any.
func highest(gauge, by string, matchers ...string) string {
	return aggregate("max", by, series(gauge, matchers...))
}

// onLeader keeps the series of the node that serves, which may be a single server. The other nodes
// report no waiters and no jobs, which would look like good news while the leader can't be scraped.
func onLeader(expr string) string {
	return expr + " unless on (instance) " + series("ticketing_jobs_known") + " == 0"
}

// ofLeader returns the leader's value of a gauge. During a change of leader, Prometheus can have two.
func ofLeader(gauge, by string, matchers ...string) string {
	return aggregate("max", by, onLeader(series(gauge, matchers...)))
}

// withLeader has the value of an expression only while the leader can be scraped. It is for
// counters of locks and jobs, which are added up over all nodes, to include former leaders.
func withLeader(expr string) string {
	return "(" + expr + " and on () (" + onLeader(series("ticketing_ready")) + "))"
}

// rate returns the increase of a counter per second. Graphs show no counts of events: the windows
// of their points overlap, so each event would appear in several.
func rate(counter, by string, matchers ...string) string {
	return aggregate("sum", by, "rate("+series(counter, matchers...)+"["+window+"])")
}

// rateFromFirst is rate for a counter whose series appears with its first event. PromQL's rate misses
// all events before the first sample. A series is new if its node was scraped without it a window ago.
func rateFromFirst(counter, by string) string {
	now, scraped := series(counter), series("ticketing_ready")
	elapsed := fmt.Sprintf("(timestamp(%[1]s) - timestamp(%[1]s offset %[2]s))", scraped, window)
	ofNew := fmt.Sprintf("(%[1]s unless %[1]s offset %[2]s) / on (instance) group_left () %[3]s", now, window, elapsed)
	return aggregate("sum", by, ofNew+" or rate("+now+"["+window+"])")
}

// increase returns the increase of a counter in the dashboard's time range. It is for tables.
func increase(counter, by string, matchers ...string) string {
	return aggregate("sum", by, "increase("+series(counter, matchers...)+"[$__range])")
}

// events is increase as a whole number. Prometheus extrapolates to the ends of the range.
func events(counter, by string, matchers ...string) string {
	return "round(" + increase(counter, by, matchers...) + ")"
}

// mean returns the mean of a histogram's observations, and nothing while it has none.
func mean(histogram, by string) string {
	return rate(histogram+"_sum", by) + " / (" + rate(histogram+"_count", by) + " > 0)"
}

// share returns the ratio of use to limit. A limit of 0 means that the feature is off.
func share(use, limit string) string { return series(use) + " / (" + series(limit) + " > 0)" }

// named gives the result of an expression a label.
func named(expr, label, value string) string {
	return fmt.Sprintf(`label_replace(%s, %q, %q, "", "")`, expr, label, value)
}

// nonZero drops the series that are 0. If all are, a series with the label "none" remains.
// So an empty panel always means that data is missing.
func nonZero(expr, label string) string {
	return "(" + expr + ") > 0 or on () " + named("0 * max("+expr+")", label, "none")
}
