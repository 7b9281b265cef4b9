package inspectcmd

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/url"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/backups"
	"github.com/ticketing-io/ticketing/admin/finding"
	"github.com/ticketing-io/ticketing/admin/table"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/admincli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/adminclient"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/view"
	"github.com/ticketing-io/ticketing/internal/base/units"
)

func newStatus(p *cli.Program) *cobra.Command {
	var (
		alive, strict, canRestart bool
		when                      timeRange
	)
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show the health of a server or cluster, and its problems",
		Args:  cli.ExactArgs(),
	}
	when.add(cmd.Flags())
	cmd.Flags().BoolVar(&alive, "alive", false, "only check that the server responds")
	cmd.Flags().BoolVar(&strict, "strict", false, "also fail if there are warnings, deadlocks or problems with jobs")
	cmd.Flags().BoolVar(&canRestart, "can-restart", false, "exit with 0 if it is safe to restart a node now, even if certificates expire soon")
	return admincli.Command(p, cmd, func(ctx context.Context, c *admincli.Call) error {
		if canRestart && (alive || strict) {
			return cli.UsageFault(c.Cmd, errors.New("--can-restart can't be used with --alive or --strict"))
		}
		if when.isGiven() && (alive || canRestart) {
			return cli.UsageFault(c.Cmd, errors.New("--since and --until can't be used with --alive or --can-restart"))
		}
		query, err := when.query(p.Stderr)
		if err != nil {
			return cli.UsageFault(c.Cmd, err)
		}
		if alive {
			return showAlive(ctx, c)
		}
		o, err := admincli.Overview(ctx, c.Remote)
		if err != nil {
			return err
		}
		o = viewOfRefusedNode(ctx, c.Remote, o)
		addLocalNode(o, c.OwnNode)
		s := status{overview: o, asked: c.AskedText(), hasRange: when.isGiven()}
		isForScript := c.AsJSON || canRestart
		isAvailable := o.Health.State != apitypes.StateUnavailable
		switch {
		case when.isGiven():
			s.problems = *askRange(ctx, c.Remote, query, isAvailable)
		case isAvailable && !isForScript:
			s.problems = *askLastHour(ctx, c.Remote, query)
		}
		if err := c.Show(&s, s.text(c.Hints)); err != nil {
			return err
		}
		switch {
		case canRestart && finding.AllowsRestart(o.Health):
			return admincli.CheckNoneNeeded(o.Members)
		case o.Health.OnlyDeadlocks() && !strict:
			return nil
		case o.Health.State == apitypes.StateHealthy && strict && openIncidents(o)+alertingJobs(o)+len(o.Health.Warnings) > 0:
			return healthExit(apitypes.StateDegraded)
		}
		return healthExit(o.Health.State)
	})
}

// status is the output of the command.
type status struct {
	overview *apitypes.Overview
	asked    string // names the server; a support archive leaves it out
	problems problemList
	hasRange bool // the user has chosen the time range of the problems
}

// MarshalJSON returns the overview. With a time range, it adds the member "problems".
func (s *status) MarshalJSON() ([]byte, error) {
	overview, err := json.Marshal(s.overview)
	if err != nil || !s.hasRange {
		return overview, err
	}
	problems, err := json.Marshal(&s.problems)
	return fmt.Appendf(bytes.TrimSuffix(overview, []byte("}")), `,"problems":%s}`, problems), err
}

// lastHourTimeout is short, because scripts wait for the exit code, which doesn't depend on the answer.
const lastHourTimeout = 3 * time.Second

// askLastHour returns the problems of the default range, with the figures of its requests.
func askLastHour(ctx context.Context, r *admincli.Remote, query url.Values) *problemList {
	ctx, cancel := context.WithTimeout(ctx, lastHourTimeout)
	defer cancel()
	query.Set("requests", "1")
	return askProblems(ctx, r, query)
}

// askRange returns the problems of a range that the user has chosen. Without a leader, a node answers from its copy.
func askRange(ctx context.Context, r *admincli.Remote, query url.Values, hasLeader bool) *problemList {
	if !hasLeader {
		maps.Copy(query, admincli.LocalQuery)
	}
	l := askProblems(ctx, r, query)
	if l.Error == "" {
		l.addUnrecorded(query)
	}
	return l
}

// alertingJobs returns the number of jobs that raise an alert.
func alertingJobs(o *apitypes.Overview) int {
	if o.Health.Jobs == nil {
		return 0
	}
	return o.Health.Jobs.Alerting
}

// showAlive fails if the server that the flags name doesn't respond. Any response counts, even that a
// credential is missing. It asks for /livez, because an overview of many locks can outlast a health check.
func showAlive(ctx context.Context, c *admincli.Call) error {
	if err := c.KeepNamedServer(); err != nil {
		return cli.UsageFault(c.Cmd, err)
	}
	c.Once = true
	request := &adminclient.Request{Path: "/livez", Outside: true, Timeout: adminclient.RequestTimeout}
	err := c.Ask(ctx, request, func(io.Reader) error { return nil })
	if err != nil && !errors.As(err, new(*answer.Problem)) {
		return err
	}
	return c.Show(map[string]bool{"alive": true}, "alive: the server responds")
}

// healthExit returns the error with the exit code for a health state, or nil for a healthy server.
func healthExit(state string) error {
	switch state {
	case apitypes.StateHealthy:
		return nil
	case apitypes.StateDegraded:
		return &cli.ExitCodeError{Code: exitcode.Degraded}
	}
	return &cli.ExitCodeError{Code: exitcode.Error}
}

// viewOfRefusedNode returns the view of this machine's node if the cluster that has answered refuses it, and otherwise
// that answer. Such a node has no leader, so the command has gone on to the addresses of its former members.
func viewOfRefusedNode(ctx context.Context, r *admincli.Remote, answered *apitypes.Overview) *apitypes.Overview {
	own := r.OwnNode
	if own == "" || own == answered.Node.ID || !namesStranger(&answered.Health) {
		return answered
	}
	for _, view := range adminclient.LocalViews[apitypes.Overview](ctx, &r.Client, "/overview") {
		if view.Node.ID == own && !view.Node.Ready && namesStranger(&view.Health) {
			r.Answered = r.Servers[0].Name // this machine's node comes first
			return &view
		}
	}
	return answered
}

func namesStranger(h *apitypes.Health) bool {
	return slices.ContainsFunc(slices.Concat(h.Problems, h.Warnings), func(n apitypes.Notice) bool { return n.Kind == apitypes.KindStranger })
}

// addLocalNode adds a problem if the node of this machine is not a member of the cluster. Its status is
// then missing in the overview.
func addLocalNode(o *apitypes.Overview, own string) {
	if own == "" || len(o.Members) == 0 || slices.ContainsFunc(o.Members, func(m apitypes.Member) bool { return m.ID == own }) {
		return
	}
	if o.Health.State == apitypes.StateHealthy {
		o.Health.State = apitypes.StateDegraded
	}
	o.Health.Problems = append(o.Health.Problems, apitypes.Notice{
		Message: "node " + own + " of this machine is not a member of the cluster",
		Hint:    "Start it, and add it: ticketing members add " + own,
	})
}

// text returns the output without --json.
func (s *status) text(hints cli.Hints) string {
	o := s.overview
	var b strings.Builder
	verdict := cmp.Or(view.Verdicts[o.Health.State], cli.Printable(o.Health.State))
	ofJobs := jobsVerdict(o)
	if o.Health.State == apitypes.StateHealthy && ofJobs != "" {
		verdict += ", but " + ofJobs
	}
	if o.Health.OnlyDeadlocks() {
		verdict = "DEADLOCK: the server works, but clients wait for each other"
	}
	fmt.Fprintln(&b, verdict)
	if s.asked != "" {
		printParagraph(&b, "", s.asked)
	}
	s.problems.print(&b, listStyle{zone: time.Local, namesRange: s.hasRange, hasHealth: true})
	for i, problem := range o.Health.Problems {
		fmt.Fprintf(&b, "\n%d. %s\n   %s\n", i+1, cli.Printable(problem.Message), hintText(problem.Hint, hints))
	}
	printJobProblems(&b, o, time.Local, hints)
	for _, w := range slices.Concat(o.Health.Warnings, o.Health.Advisories) {
		fmt.Fprintf(&b, "\nWARNING: %s\n   %s\n", cli.Printable(w.Message), hintText(w.Hint, hints))
	}
	if u := o.Upgrade; u != nil {
		fmt.Fprintf(&b, "\n%s\n%s\n", cli.Printable(u.Message), hintText(u.Hint, hints))
	}
	b.WriteString("\n")
	if len(o.Members) > 0 {
		view.PrintMembersBriefly(&b, o.Members)
		b.WriteString("\n")
	}
	printNumbers(&b, o, &s.problems, hints)
	if o.Node.Outage != "" {
		return b.String()
	}
	view.PrintNamespaces(&b, "FULLEST NAMESPACES", o.Namespaces, o.TotalsSince)
	printNotableKeys(&b, o)
	return b.String()
}

// printNotableKeys prints the keys with the most waiters, those with standbys, and those that have been held for long.
func printNotableKeys(b *strings.Builder, o *apitypes.Overview) {
	has := func(list []table.Form, key string) bool {
		return slices.ContainsFunc(list, func(k table.Form) bool { return k.Key == key })
	}
	keys := slices.Concat(o.Contended, o.Standbys)
	for _, k := range o.LongestHeld {
		if units.Millis(k.HeldFor).Duration() >= minHeldLong && !has(keys, k.Key) {
			keys = append(keys, k)
		}
	}
	if len(keys) == 0 {
		return
	}

	t := tabwriter.NewWriter(b, 0, 0, 2, ' ', 0)
	defer t.Flush()
	fmt.Fprintln(t, "\nKEY\tWAITERS\tHELD FOR\tHOLDER")
	for _, k := range keys {
		waiters, held, holder := fmt.Sprint(k.Waiters), "-", "-"
		if has(o.Standbys, k.Key) {
			waiters += " standing by"
		}
		switch {
		case k.Cooldown > 0:
			holder = "(cooling down)"
		case k.Paused && !k.Held:
			holder = "(paused)"
		case k.Held:
			held, holder = view.Measured(k.HeldFor), cli.Printable(strings.TrimPrefix(k.Client+" at "+k.Address, " at "))
		}
		if k.Holders > 1 {
			holder += fmt.Sprintf(" and %d more", k.Holders-1)
		}
		fmt.Fprintf(t, "%s\t%s\t%s\t%s\n", cli.Printable(k.Key), waiters, held, holder)
	}
}

// hintText returns a hint from the server as the user should see it.
func hintText(hint string, hints cli.Hints) string { return hints.Complete(cli.Printable(hint)) }

// printNumbers prints the numbers of an overview: locks, limits, connections and requests.
func printNumbers(b *strings.Builder, o *apitypes.Overview, hour *problemList, hints cli.Hints) {
	t := tabwriter.NewWriter(b, 0, 0, 2, ' ', 0)
	defer t.Flush()
	n := &o.Node
	name := "single server, locks in memory"
	if n.Durable {
		name = "single server, locks on disk"
	}
	if n.Clustered {
		name = fmt.Sprintf("node %s (%s), term %d", n.ID, n.Role, n.Term)
	}
	fmt.Fprintf(t, "server\t%s, up %s, version %s\n", cli.Printable(name), view.Measured(n.Uptime), cli.Printable(n.Version))
	if n.Outage != "" {
		fmt.Fprint(t, "locks\tunknown: they may still be held\n")
		return
	}
	fmt.Fprintf(t, "locks\t%d held%s, %d waiters, longest queue %d, oldest wait %s\n",
		o.Locks.Held, view.CoolingText(o.Locks.Cooling), o.Locks.Waiters, o.Locks.LongestQueue, oldestWaitText(o))
	if len(o.Jobs) > 0 {
		fmt.Fprintf(t, "jobs\t%s; %s\n", view.JobCountsText(o.Jobs), hints.Complete(`see "ticketing jobs"`))
	}
	if o.Notifies != "" {
		fmt.Fprintf(t, "notifies\t%s\n", cli.Printable(receiversText(o.Notifies)))
	}
	if o.Backup != nil {
		fmt.Fprintf(t, "last backup\t%s\n", backupText(o.Backup))
	}
	printAdmission(t, o)
	if o.Locks.JobRecords.Limit > 0 {
		fmt.Fprintf(t, "jobs limit\t%d of %d\n", o.Locks.JobRecords.Use, o.Locks.JobRecords.Limit)
	}
	if o.Locks.WatchedRecords.Limit > 0 {
		fmt.Fprintf(t, "watched limit\t%d of %d\n", o.Locks.WatchedRecords.Use, o.Locks.WatchedRecords.Limit)
	}
	fmt.Fprintf(t, "connections\t%d of %d on this node's lock port\n", o.Connections.Open, o.Connections.Limit)
	hour.printRequests(t)
}

// printAdmission prints one row for all limits, and one more for each that has rejected acquires.
func printAdmission(w io.Writer, o *apitypes.Overview) {
	if len(o.Limits) == 0 {
		return
	}
	var uses []string
	for _, l := range o.Limits {
		uses = append(uses, fmt.Sprintf("%d of %d %s", l.Use, l.Limit, cli.Printable(l.Name)))
	}
	fmt.Fprintf(w, "limits\t%s\n", strings.Join(uses, ", "))
	for _, l := range o.Limits {
		state := "accepting"
		if l.Rejecting {
			state = "REJECTING"
		}
		if l.Rejecting || l.Rejected > 0 {
			fmt.Fprintf(w, "%s limit\t%s, %d rejected since %s\n", cli.Printable(l.Name), state, l.Rejected, view.TotalsSinceText(o.TotalsSince))
		}
	}
}

// receiversText rewords the overview's list of receivers for the row "notifies". Users' scripts may search for that label,
// and for "nobody" after it.
func receiversText(notifies string) string {
	return strings.Replace(notifies, "nobody: no receiver is set", "nobody: no notifications are set up", 1)
}

// backupText returns the age of the last backup, and what is wrong with it.
func backupText(b *backups.Status) string {
	text := "none known"
	if !b.StoredAt.IsZero() {
		text = fmt.Sprintf("%s ago, at %s", view.Measured(b.Age), b.StoredAt.Format(time.RFC3339))
	}
	if b.RecordsLost {
		text += "; it lacks the records from before the loss of data"
	}
	if !b.UnconfirmedAt.IsZero() {
		text += "; an attempt at " + b.UnconfirmedAt.Format(time.RFC3339) + " was not stored, or is still running"
	}
	return text
}

// oldestWaitText returns the age of the oldest waiter. Standbys wait for months, so they don't count.
func oldestWaitText(o *apitypes.Overview) string {
	if len(o.Standbys) == 0 {
		return view.Measured(o.Locks.LongestWait)
	}
	return view.Measured(o.Locks.LongestWait) + " without standbys"
}

// minHeldLong is the minimum time for which a lock is held before status lists it.
const minHeldLong = time.Minute
