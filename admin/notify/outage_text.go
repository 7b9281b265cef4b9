package notify

import (
	"fmt"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/finding"
	"github.com/ticketing-io/ticketing/telemetry/history"
)

// outageEvent describes a recorded outage. Its first line is all that a pager shows at first.
func outageEvent(v *view, o history.Outage) event {
	from, to := o.From.Time(), o.To.Time()
	lines := []string{
		"the outage is over: no locks were granted " + spanText(from, to), o.Text,
		"The console lists the runs and locks that were lost in this outage.",
	}
	return event{State: v.health.State, Text: strings.Join(lines, "\n"), Since: from.UTC(), Page: "history?id=" + o.ID()}
}

func missingLeaderEvent(v *view, since time.Time) event {
	if v.mayHaveLostData() {
		return event{State: apitypes.StateUnavailable, Text: emptyStartText(v), Since: since.UTC()}
	}

	what := "the server has granted no locks"
	if v.state.Clustered {
		what = "node " + v.state.ID + " has had no leader"
	}
	lines := []string{fmt.Sprintf("health: %s: %s since %s", apitypes.StateUnavailable, what, timeText(since))}
	for _, f := range v.health.findings.Where((*finding.Finding).IsProblem) {
		lines = append(lines, textOf(&f))
	}
	return event{State: apitypes.StateUnavailable, Text: strings.Join(lines, "\n"), Since: since.UTC()}
}

// repeatedEvent is an open report of a missing leader, for a receiver that may lack it.
func repeatedEvent(v *view, report *event) event {
	if isEmptyStart(report) { // still true after the wait, and the closing event depends on it
		return event{State: report.State, Text: report.Text, Since: report.Since}
	}
	return missingLeaderEvent(v, report.Since)
}

// emptyStartText is for a node that can't tell a loss of data from a late first installation.
func emptyStartText(v *view) string {
	end := timeText(v.now.Add(v.state.Wait.Remaining))
	return strings.Join([]string{
		fmt.Sprintf("health: %s: node %s %s", apitypes.StateUnavailable, v.state.ID, emptyStartSummary),
		"If the cluster has run before, stop its clients and restore the newest backup now: ticketing snapshot restore FILE. " +
			"Otherwise it starts empty at " + end + ", and jobs that have already run or were paused can then run again.",
		"If this is the first installation, do nothing. The cluster starts by itself at that time.",
	}, "\n")
}

// emptyStartEndText ends an emptyStartText. The node doesn't know whether a backup was restored in the meantime.
func emptyStartEndText(v *view) string {
	return strings.Join([]string{
		"node " + v.state.ID + " has stopped waiting: unless you have restored a backup, the cluster now runs without any earlier records",
		"If the cluster has run before, jobs that have already run or were paused can run again until you restore the newest backup. " +
			"If it has already granted a lock, stop its clients and empty its data directories first, but keep the file .granted.",
		"If this is the first installation, there is nothing to do.",
	}, "\n")
}

// leaderEvent ends a missingLeaderEvent. The cluster may have served without this node, so there may be no outage to link to.
func leaderEvent(v *view, from, to time.Time, healthState string) event {
	text := "the outage is over: the server granted no locks " + spanText(from, to)
	if v.state.Clustered {
		text = fmt.Sprintf("the outage is over: node %s had no leader %s; the leader is %s", v.state.ID, spanText(from, to), v.state.Leader.ID)
	}
	return event{State: healthState, Text: text, Page: fmt.Sprintf("history?from=%d&to=%d", from.UnixMilli(), to.UnixMilli())}
}

func spanText(from, to time.Time) string {
	return fmt.Sprintf("for %s, from %s to %s", to.Sub(from).Round(time.Second), timeText(from), timeText(to))
}
