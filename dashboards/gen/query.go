package main

import (
	"fmt"
	"strings"
)

// window is the range that Grafana chooses for rates. It covers at least four scrapes.
const window = "$__rate_interval"

// step is the time between two points of a graph.
const step = "$__interval"

// selected matches the namespaces that are selected at the top.
const selected = `prefix=~"$namespace"`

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

// overStep applies a function such as max_over_time to the samples since a graph's previous point. Prometheus would
// otherwise read only the last of them. A step that is shorter than the scrape interval can be empty, and then gets the last value.
func overStep(function, selector string) string {
	return fmt.Sprintf("(%s(%s[%s]) or %[2]s)", function, selector, step)
}

// peak selects a gauge for a graph, so that no spike falls between two points.
func peak(gauge string, matchers ...string) string {
	return overStep("max_over_time", series(gauge, matchers...))
}

// leadersPeak is ofLeader for a graph.
func leadersPeak(gauge, by string, matchers ...string) string {
	return aggregate("max", by, onLeader(peak(gauge, matchers...)))
}

// nodesPeak returns each node's peak of a gauge.
func nodesPeak(gauge string) string { return aggregate("max", "instance", peak(gauge)) }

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
func mean(histogram, by string, matchers ...string) string {
	return rate(histogram+"_sum", by, matchers...) + " / (" + rate(histogram+"_count", by, matchers...) + " > 0)"
}

// estimated ends the description of each panel with percentiles.
const estimated = " Percentiles are estimated from histogram buckets, so they show the trend rather than exact times."

// percentile estimates a percentile of a histogram's observations, and returns nothing while it has none.
func percentile(percent float64, histogram, by string, matchers ...string) string {
	buckets := rate(histogram+"_bucket", strings.TrimPrefix(by+", le", ", "), matchers...)
	return fmt.Sprintf("histogram_quantile(%g, %s) >= 0", percent/100, buckets)
}

// share returns the peak ratio of use to limit. A limit of 0 means that the feature is off.
func share(use, limit string, matchers ...string) string {
	return peak(use, matchers...) + " / (" + series(limit, matchers...) + " > 0)"
}

// copied gives the result of an expression a label with the value of another one, if that exists.
func copied(expr, to, from string) string {
	return fmt.Sprintf(`label_replace(%s, %q, "$1", %q, "(.+)")`, expr, to, from)
}

// spelledOut replaces the namespace * with words, because it reads like a total.
func spelledOut(expr string) string {
	return `label_replace(` + expr + `, "prefix", "no namespace", "prefix", "[*]")`
}

// named gives the result of an expression a label.
func named(expr, label, value string) string {
	return fmt.Sprintf(`label_replace(%s, %q, %q, "", "")`, expr, label, value)
}

// none names the series or the row which says that nothing happened.
const none = "none"

// nonZero drops the series that are 0. If all are, a series with the label none remains.
// So an empty panel always means that data is missing.
func nonZero(expr, label string) string { return nonZeroWhile(expr, expr, label) }

// nonZeroWhile is nonZero for an expression that may have no series at all. The series none exists while known has a value.
func nonZeroWhile(expr, known, label string) string {
	return "(" + expr + ") > 0 or on () " + named("0 * max("+known+")", label, none)
}
