package inspectcmd

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/admincli"
	"github.com/ticketing-io/ticketing/internal/recent"
)

const (
	// recentTimeout is short, because scripts wait for the exit code, which doesn't depend on the answer.
	recentTimeout = 3 * time.Second
	recentHeading = "\nLAST 15 MINUTES\n"
)

// askRecent returns the last part of the status. Its sentences name keys, so support archives don't have it.
func askRecent(ctx context.Context, r *admincli.Remote) string {
	ctx, cancel := context.WithTimeout(ctx, recentTimeout)
	defer cancel()
	var report recent.Report
	err := r.Get(ctx, "/recent", nil, &report)
	problem, _ := errors.AsType[*answer.Problem](err)
	isOlderServer := problem != nil && problem.Status == http.StatusNotFound
	if err != nil && !isOlderServer {
		return recentHeading + "unknown: " + cli.Printable(err.Error()) + "\n"
	}
	return recentText(&report, time.Local)
}

// recentText returns "" if there is nothing to tell.
func recentText(report *recent.Report, zone *time.Location) string {
	clock := func(ms int64) string { return time.UnixMilli(ms).In(zone).Format(time.TimeOnly) }
	var b strings.Builder
	for _, f := range report.Facts {
		fmt.Fprintf(&b, "%s-%s  %s\n", clock(f.From), clock(f.To), cli.Printable(f.Headline))
		for line := range strings.SplitSeq(f.Detail, "\n") {
			fmt.Fprintf(&b, "   %s\n", cli.Printable(line))
		}
	}
	for _, g := range report.Gaps {
		fmt.Fprintf(&b, "%s-%s  %s\n", clock(g.From), clock(g.To), cli.Printable(g.Text))
	}
	if b.Len() == 0 {
		return ""
	}
	return recentHeading + b.String()
}
