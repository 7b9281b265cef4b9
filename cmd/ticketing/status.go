package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/api"
	"github.com/ticketing-io/ticketing/admin/table"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/adminclient"
	"github.com/ticketing-io/ticketing/core/link"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/internal/jobs"
	"github.com/ticketing-io/ticketing/internal/legacy"
)

func newStatus(p *program) *cobra.Command {
	var alive, strict, canRestart bool
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show whether a server or a cluster works, and what to do if not",
		Args:  exactArgs(),
	}
	cmd.Flags().BoolVar(&alive, "alive", false, "only check that the server responds")
	cmd.Flags().BoolVar(&strict, "strict", false, "also fail for warnings, deadlocks, and jobs in a bad state")
	cmd.Flags().BoolVar(&canRestart, "can-restart", false, "succeed if a node may be restarted now, even if certificates expire soon")
	return remoteCommand(p, cmd, func(ctx context.Context, c *call) error {
		if canRestart && (alive || strict) {
			return usageFault(c.cmd, errors.New("--can-restart can't be used with --alive or --strict"))
		}
		if alive {
			return showAlive(ctx, c)
		}
		o, err := overview(ctx, c.remote)
		if err != nil {
			return err
		}
		o = viewOfRefusedNode(ctx, c.remote, o)
		addLocalNode(o, c.ownNode)
		if err := c.show(o, statusText(o)); err != nil {
			return err
		}
		switch {
		case canRestart && o.Health.AllowsRestart():
			return checkNoneNeeded(o.Members)
		case o.Health.OnlyDeadlocks() && !strict:
			return nil
		case o.Health.State == api.StateHealthy && strict && alertingJobs(o)+len(o.Health.Warnings) > 0:
			return healthExit(api.StateDegraded)
		}
		return healthExit(o.Health.State)
	})
}

// alertingJobs returns the number of jobs that raise an alert.
func alertingJobs(o *api.Overview) int {
	_, knowsPauses := o.Jobs[jobs.Paused]
	switch {
	case o.Health.Jobs != nil:
		return o.Health.Jobs.Alerting
	case knowsPauses:
		return 0
	}
	return o.Jobs.Bad() // a server of 0.2.0
}

// showAlive fails if the server that the flags name doesn't respond. Any response counts, even that a
// credential is missing. It asks for /livez, because an overview of many locks can outlast a health check.
func showAlive(ctx context.Context, c *call) error {
	if err := c.KeepNamedServer(); err != nil {
		return usageFault(c.cmd, err)
	}
	c.Once = true
	request := &adminclient.Request{Path: "/livez", Outside: true, Timeout: adminclient.RequestTimeout}
	err := c.Ask(ctx, request, func(io.Reader) error { return nil })
	if err != nil && !errors.As(err, new(*answer.Problem)) {
		return err
	}
	return c.show(map[string]bool{"alive": true}, "alive: the server responds")
}

// healthExit returns the error with the exit code for a health state, or nil for a healthy server.
func healthExit(state string) error {
	switch state {
	case api.StateHealthy:
		return nil
	case api.StateDegraded:
		return &exitCodeError{code: exitDegraded}
	}
	return &exitCodeError{code: exitError}
}

// overview returns the leader's overview. Without a leader, it asks each node for its own state. It then
// returns the first answer, and adds the problems of the other nodes.
func overview(ctx context.Context, r *remote) (*api.Overview, error) {
	r.Once = true // show problems at once
	var o api.Overview
	err := r.Get(ctx, "/overview", nil, &o)
	if !adminclient.IsNoLeader(err) {
		return &o, err
	}
	views := adminclient.LocalViews[api.Overview](ctx, &r.Client, "/overview")
	if len(views) == 0 {
		return nil, err
	}
	o = views[0]
	if wasRemoved(&o, err) { // its view of the others is outdated, and would blame healthy nodes
		o.Members = nil
		o.Node.Outage = link.ErrRemoved.Error()
		o.Health = api.Health{State: api.StateUnavailable, Problems: []api.Notice{
			{Message: "node " + o.Node.ID + " was removed from the cluster", Hint: removedTodo},
		}}
		return &o, nil
	}
	// With an expired certificate, the node can't forward a request although it has a leader. Otherwise it has not
	// yet noticed that its leader failed.
	expired := slices.ContainsFunc(o.Health.Problems, func(p api.Notice) bool { return p.Kind == api.KindCertificateExpired })
	if o.Health.State != api.StateUnavailable && !expired {
		o.Health.State = api.StateUnavailable
		o.Health.Problems = slices.Insert(o.Health.Problems, 0, api.Notice{Message: err.Error(), Hint: "Wait. The nodes elect a new leader within seconds."})
	}
	known := reportedReasons(&o)
	for _, other := range views[1:] {
		if other.Node.Ready || slices.Contains(known, other.Node.Why) {
			continue
		}
		known = append(known, other.Node.Why)
		o.Health.Problems = append(o.Health.Problems, api.Notice{Message: "node " + other.Node.ID + ": " + other.Node.Why, Hint: "Read the log of this node."})
	}
	return &o, nil
}

// reportedReasons returns the reasons of nodes that the problems of a view already name.
func reportedReasons(view *api.Overview) []string {
	reasons := []string{view.Node.Why}
	isSuperseded := slices.ContainsFunc(view.Health.Problems, func(p api.Notice) bool { return p.Kind == api.KindStranger })
	if isSuperseded || view.Node.Role == string(replica.Waiting) { // it reports no problems of members
		return reasons
	}
	for _, m := range view.Members {
		namesReason := m.Health != api.Healthy && m.Health != api.Unheard && m.Health != api.Diverged
		if namesReason {
			reasons = append(reasons, m.Reason)
		}
	}
	return reasons
}

// viewOfRefusedNode returns the view of this machine's node if the cluster that has answered refuses it, and otherwise
// that answer. Such a node has no leader, so the command has gone on to the addresses of its former members.
func viewOfRefusedNode(ctx context.Context, r *remote, answered *api.Overview) *api.Overview {
	own := r.ownNode
	if own == "" || own == answered.Node.ID || !namesStranger(&answered.Health) {
		return answered
	}
	for _, view := range adminclient.LocalViews[api.Overview](ctx, &r.Client, "/overview") {
		if view.Node.ID == own && !view.Node.Ready && namesStranger(&view.Health) {
			return &view
		}
	}
	return answered
}

func namesStranger(h *api.Health) bool {
	return slices.ContainsFunc(slices.Concat(h.Problems, h.Warnings), func(n api.Notice) bool { return n.Kind == api.KindStranger })
}

// removedTodo is the advice on the machine of a node that was removed.
const removedTodo = `Stop this node, and disable its service. To see the cluster, run "ticketing status" on one of its members.`

// wasRemoved reports whether the other nodes reject the node of a local view as removed. forwarding is the error
// of its request to the leader.
func wasRemoved(view *api.Overview, forwarding error) bool {
	rejects := func(m api.Member) bool {
		return m.Health == api.Unreachable && (m.SaysRemoved || legacy.SaysRemoved(m.Reason))
	}
	return adminclient.IsRemoved(forwarding, view.Node.ID) || slices.ContainsFunc(view.Members, rejects)
}

// addLocalNode adds a problem if the node of this machine is not a member of the cluster. Its status is
// then missing in the overview.
func addLocalNode(o *api.Overview, own string) {
	if own == "" || len(o.Members) == 0 || slices.ContainsFunc(o.Members, func(m api.Member) bool { return m.ID == own }) {
		return
	}
	if o.Health.State == api.StateHealthy {
		o.Health.State = api.StateDegraded
	}
	o.Health.Problems = append(o.Health.Problems, api.Notice{
		Message: "node " + own + " of this machine is not a member of the cluster",
		Hint:    "Start it, and add it: ticketing members add " + own,
	})
}

// verdicts are the first lines of status by health state.
var verdicts = map[string]string{
	api.StateHealthy:     "healthy: locks are granted",
	api.StateDegraded:    "DEGRADED: locks are granted, but something needs attention",
	api.StateUnavailable: "UNAVAILABLE: no locks are granted",
}

// statusText returns the output of status without --json.
func statusText(o *api.Overview) string {
	var b strings.Builder
	verdict := cmp.Or(verdicts[o.Health.State], printable(o.Health.State))
	if o.Health.State == api.StateHealthy && o.Health.Jobs != nil {
		verdict += ", but " + printable(o.Health.Jobs.Message)
	}
	if o.Health.OnlyDeadlocks() {
		verdict = "DEADLOCK: the server works, but clients wait for each other"
	}
	fmt.Fprintln(&b, verdict)
	for i, problem := range o.Health.Problems {
		fmt.Fprintf(&b, "\n%d. %s\n   %s\n", i+1, printable(problem.Message), printable(problem.Hint))
	}
	for _, w := range slices.Concat(o.Health.Warnings, o.Health.Advisories) {
		fmt.Fprintf(&b, "\nWARNING: %s\n   %s\n", printable(w.Message), printable(w.Hint))
	}
	if u := o.Upgrade; u != nil {
		fmt.Fprintf(&b, "\n%s\n%s\n", printable(u.Message), printable(u.Hint))
	}
	b.WriteString("\n")
	if len(o.Members) > 0 {
		printMembers(&b, o.Members)
		b.WriteString("\n")
	}
	printNumbers(&b, o)
	if o.Node.Outage != "" {
		return b.String()
	}
	printNamespaces(&b, "FULLEST NAMESPACES", o.Namespaces, o.TotalsSince)
	if len(o.Contended) > 0 {
		printKeys(&b, "\nBUSIEST KEYS", o.Contended)
	}
	if len(o.Standbys) > 0 {
		printKeys(&b, "\nKEYS WITH STANDBYS", o.Standbys)
	}
	if len(o.Contended)+len(o.Standbys) == 0 {
		b.WriteString("\nno waiters\n")
	}
	long := slices.DeleteFunc(slices.Clone(o.LongestHeld), func(k table.Form) bool { return millis(k.HeldFor) < minHeldLong })
	if len(long) > 0 {
		printKeys(&b, "\nHELD LONGEST", long)
	}
	return b.String()
}

// printNumbers prints the numbers of an overview: locks, limits, connections and rates.
func printNumbers(b *strings.Builder, o *api.Overview) {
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
	fmt.Fprintf(t, "server\t%s, up %s, version %s\n", printable(name), measured(n.Uptime), printable(n.Version))
	if n.Outage != "" {
		fmt.Fprint(t, "locks\tunknown: they may still be held\n")
		return
	}
	fmt.Fprintf(t, "locks\t%d held%s, %d waiters, longest queue %d, oldest wait %s\n",
		o.Locks.Held, coolingText(o.Locks.Cooling), o.Locks.Waiters, o.Locks.LongestQueue, oldestWaitText(o))
	if len(o.Jobs) > 0 {
		fmt.Fprintf(t, "jobs\t%s; see \"ticketing jobs\"\n", jobCountsText(o.Jobs))
	}
	for _, l := range o.Limits {
		state := "accepting"
		if l.Rejecting {
			state = "REJECTING"
		}
		fmt.Fprintf(t, "%s limit\t%s, %d of %d, %d rejected since %s\n",
			printable(l.Name), state, l.Use, l.Limit, l.Rejected, totalsSinceText(o.TotalsSince))
	}
	fmt.Fprintf(t, "connections\t%d of %d\n", o.Connections.Open, o.Connections.Limit)
	fmt.Fprintf(t, "per second\t%.1f granted, %.1f released, %.1f renewed, %.1f expired, %.1f timed out, %.1f busy (last 10 s)\n",
		o.Rates.Granted, o.Rates.Released, o.Rates.Renewed, o.Rates.Expired, o.Rates.Timeout, o.Rates.Busy)
	if o.Waits.P50 != nil && o.Waits.P99 != nil {
		fmt.Fprintf(t, "wait time\tp50 up to %s, p99 up to %s (last minute)\n", measured(*o.Waits.P50), measured(*o.Waits.P99))
	}
}

// oldestWaitText returns the age of the oldest waiter. Standbys wait for months, so they don't count.
func oldestWaitText(o *api.Overview) string {
	if len(o.Standbys) == 0 {
		return measured(cmp.Or(o.Locks.LongestWait, o.Locks.OldestWait)) // a server of 0.2.0 has only the latter
	}
	return measured(o.Locks.LongestWait) + " without standbys"
}

// minHeldLong is the minimum time for which a lock is held before status lists it under HELD LONGEST.
const minHeldLong = time.Minute
