package deploycmd

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/adminclient"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/rollout"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/view"
	"github.com/ticketing-io/ticketing/core/config/revision"
)

// maxShownValue is the width in characters of a setting's value in a plan.
const maxShownValue = 60

// maxShownClients is the length of each list of clients in a plan. --json has all.
const maxShownClients = 10

// planText returns the nodes of a plan with their steps, and what changes on them.
func planText(plan *rollout.Plan) string {
	var b strings.Builder
	printPlanNodes(&b, plan)
	printPlanChanges(&b, plan)
	for _, e := range plan.ShutOut {
		printExclusion(&b, &e)
	}
	printAffected(&b, plan)

	restarts := slices.ContainsFunc(plan.Steps, func(s rollout.Step) bool { return s.Action == rollout.Restart })
	if restarts && len(plan.Nodes) == 1 && len(plan.Members) == 1 {
		b.WriteString("\nThe only node grants no locks while it restarts. Held locks stay held.\n")
	}
	return b.String()
}

// printPlanNodes prints the nodes of the bundle, and then the other members.
func printPlanNodes(b *strings.Builder, plan *rollout.Plan) {
	t := tabwriter.NewWriter(b, 0, 0, 2, ' ', 0)
	defer t.Flush()
	roles := map[string]string{}
	for _, m := range plan.Members {
		roles[m.ID] = m.Role
	}

	fmt.Fprintln(t, "NODE\tADDRESS\tROLE\tREVISION\tPLAN")
	for _, n := range plan.Nodes {
		role := cmp.Or(roles[n.ID], "-")
		if plan.IsNew(n.ID) {
			role = "new"
		}
		fmt.Fprintf(t, "%s\t%s\t%s\t%s\t%s\n", n.ID, n.Raft, role, revisionCell(&n), stepsCell(plan, n.ID))
		delete(roles, n.ID)
	}
	for _, m := range plan.Members {
		if role, other := roles[m.ID]; other {
			fmt.Fprintf(t, "%s\t%s\t%s\t-\t%s\n", m.ID, m.Raft, role, stepsCell(plan, m.ID))
		}
	}
}

func revisionCell(n *rollout.Node) string {
	switch {
	case errors.Is(n.Err, adminclient.ErrTooOld):
		return "TOO OLD"
	case n.Distrusts():
		return "OTHER CA"
	case n.Forbidden() != nil:
		return "FORBIDDEN"
	case n.Err != nil:
		return "UNREACHABLE"
	case n.Revision().IsZero():
		return "none"
	}
	return strconv.Itoa(n.Revision().Number)
}

func stepsCell(plan *rollout.Plan, id string) string {
	var actions []string
	for _, step := range plan.Steps {
		if step.Node == id {
			actions = append(actions, string(step.Action))
		}
	}
	return cmp.Or(strings.Join(actions, ", "), "-")
}

// validated reports whether a node has said what its files would change.
func validated(plan *rollout.Plan, n *rollout.Node) bool {
	refused := slices.ContainsFunc(plan.Refusals, func(p rollout.Problem) bool { return p.Node != "" })
	return n.Err == nil && !plan.IsNew(n.ID) && !refused
}

// planChange is a line in the list of changes.
type planChange struct{ verb, what string }

// changeOrder puts first what an operator must not overlook.
var changeOrder = []string{"REVOKE", "add", "change", "set", "restart", "replace", "keep"}

// printPlanChanges prints each change once. It names the nodes only if some don't have the change.
func printPlanChanges(b *strings.Builder, plan *rollout.Plan) {
	var changes []planChange
	nodes := map[planChange][]string{}
	all := 0
	for _, n := range plan.Nodes {
		if !validated(plan, &n) {
			continue
		}
		all++
		for _, c := range changesOf(&n) {
			if nodes[c] == nil {
				changes = append(changes, c)
			}
			nodes[c] = append(nodes[c], n.ID)
		}
	}
	if changes == nil {
		return
	}

	slices.SortStableFunc(changes, func(a, b planChange) int {
		return slices.Index(changeOrder, a.verb) - slices.Index(changeOrder, b.verb)
	})
	b.WriteString("\n")
	for _, c := range changes {
		where := ""
		if len(nodes[c]) < all {
			where = " (on " + strings.Join(nodes[c], ", ") + ")"
		}
		fmt.Fprintf(b, "  %-8s %s%s\n", c.verb, c.what, where)
	}
}

// printExclusion prints a part of the change with the holders, waiters and jobs that it shuts out.
func printExclusion(b *strings.Builder, e *rollout.Exclusion) {
	fmt.Fprintf(b, "\nSHUTS OUT by %s: %s\n", e.Cause, e.Message)
	t := tabwriter.NewWriter(b, 0, 0, 2, ' ', 0)
	defer t.Flush()
	for _, u := range e.Uses[:min(len(e.Uses), maxShownClients)] {
		fmt.Fprintf(t, "  %s\t%s\t%s\n", u.Kind, u.Key, useText(&u))
	}
	if more := len(e.Uses) - maxShownClients; more > 0 {
		fmt.Fprintf(t, "  and %d more: --json lists all\n", more)
	}
	if len(e.Uses) == 0 {
		fmt.Fprintln(t, "  no such holder, waiter or job is known")
	}
}

// useText says who uses a key, and what is known about its token.
func useText(u *rollout.Use) string {
	text := view.Shortened(u.Client, view.MaxClient) + " from " + u.Address
	if u.Kind == rollout.Job {
		text = "on " + cmp.Or(view.Shortened(strings.Join(u.Hosts, ", "), maxShownValue), "unknown hosts")
	}

	switch {
	case u.Token != "":
		return text + ", with the token " + u.Token
	case u.IfToken == nil:
		return text
	}
	text += ", if it has the token " + view.Shortened(strings.Join(u.IfToken, " or "), maxShownValue)
	if u.LastToken != "" {
		text += " (last seen with " + u.LastToken + ")"
	}
	return text
}

// printAffected prints the connections that end because their token is revoked.
func printAffected(b *strings.Builder, plan *rollout.Plan) {
	if len(plan.Affected) > 0 {
		b.WriteString("\nThese clients are connected with a token that will be revoked. Each loses its locks, unless its client file has a new token:\n")
	}
	for i, c := range plan.Affected {
		if i == maxShownClients {
			fmt.Fprintf(b, "  and %d more\n", len(plan.Affected)-i)
			break
		}
		fmt.Fprintf(b, "  %s from %s, with the token %s\n", view.Shortened(c.Client, view.MaxClient), c.Address, c.Token)
	}
	if plan.AffectedUnknown {
		b.WriteString("\nThe leader could not list all clients, so the change may also lock out clients that are not named here.\n")
	}
}

func changesOf(n *rollout.Node) (list []planChange) {
	credentials := func(verb string, all []apitypes.BundleCredential) {
		for _, c := range all {
			list = append(list, planChange{verb, c.String()})
		}
	}
	credentials("REVOKE", n.Changes.Revoked)
	credentials("add", n.Changes.Added)
	credentials("change", n.Changes.Changed)

	for _, s := range n.Changes.Settings {
		if s.Key != "cluster.members" { // the table of nodes shows that better
			list = append(list, planChange{"set", settingText(s)})
		}
	}
	if len(n.Changes.NeedRestart) > 0 {
		list = append(list, planChange{"restart", "for " + strings.Join(n.Changes.NeedRestart, ", ")})
	}
	files := slices.DeleteFunc(slices.Clone(n.Changes.Files), func(name string) bool { return name == revision.File })
	if len(files) > 0 {
		list = append(list, planChange{"replace", strings.Join(files, ", ")})
	}
	for _, edit := range n.Changes.Kept {
		list = append(list, planChange{"keep", edit})
	}
	return list
}

func settingText(s apitypes.SettingChange) string {
	from, to := view.Shortened(s.From, maxShownValue), view.Shortened(s.To, maxShownValue)
	switch {
	case from == "":
		return fmt.Sprintf("%s = %s", s.Key, to)
	case to == "":
		return fmt.Sprintf("%s to nothing, was %s", s.Key, from)
	}
	return fmt.Sprintf("%s = %s, was %s", s.Key, to, from)
}
