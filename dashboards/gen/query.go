package main

import (
	"fmt"
	"strings"
)

// selected are the matchers for the nodes selected at the top.
const selected = `job="$job",instance=~"$instance"`

// anyNodeUp is 1 if any node of the cluster can be scraped, and has no value otherwise.
const anyNodeUp = `max(up{job="$job"} == 1)`

// window is the range that Grafana chooses for rates. It covers at least four scrapes.
const window = "[$__rate_interval]"

// query is a PromQL expression of a panel.
type query struct {
	expr, legend string
	exemplars    bool // show exemplars, which link to traces
}

// series selects a metric of the selected nodes.
func series(name string, matchers ...string) string {
	return name + "{" + strings.Join(append([]string{selected}, matchers...), ",") + "}"
}

// clusterSeries selects a metric of all nodes in the cluster. It is for metrics that only the
// leader knows, whichever nodes are selected.
func clusterSeries(name string, matchers ...string) string {
	return name + "{" + strings.Join(append([]string{`job="$job"`}, matchers...), ",") + "}"
}

// aggregate aggregates an expression, by labels if there are any.
func aggregate(operator, by, expr string) string {
	if by == "" {
		return operator + "(" + expr + ")"
	}
	return operator + " by (" + by + ") (" + expr + ")"
}

// total returns the sum of a gauge.
func total(gauge string) string { return aggregate("sum", "", series(gauge)) }

// highest returns the maximum of a gauge, by labels if there are any.
func highest(gauge, by string, matchers ...string) string {
	return aggregate("max", by, series(gauge, matchers...))
}

// rate returns the increase of a counter per second.
func rate(counter, by string, matchers ...string) string {
	return aggregate("sum", by, "rate("+series(counter, matchers...)+window+")")
}

// increase returns the increase of a counter.
func increase(counter, by string, matchers ...string) string {
	return aggregate("sum", by, "increase("+series(counter, matchers...)+window+")")
}

// quantile returns a quantile of a histogram's classic buckets.
func quantile(q float64, histogram, by string, matchers ...string) string {
	labels := "le"
	if by != "" {
		labels += ", " + by
	}
	return fmt.Sprintf("histogram_quantile(%g, %s)", q, rate(histogram+"_bucket", labels, matchers...))
}

// part returns the highest ratio of use to limit.
func part(use, limit, by string, matchers ...string) string {
	return aggregate("max", by, series(use, matchers...)+" / "+series(limit, matchers...))
}
