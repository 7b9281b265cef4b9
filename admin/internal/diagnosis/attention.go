package diagnosis

import (
	"cmp"
	"fmt"
	"math"
	"net/url"
	"slices"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/manual/explain"
	"github.com/ticketing-io/ticketing/core/grouping"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/base/scope"
)

const (
	// maxConcerns is how many deadlocks, jobs without an incident, stuck locks, queues and quotas the attention names,
	// of each. One more item counts the rest.
	maxConcerns = 5
	// nearQuota is the part of a namespace's quota from which it needs attention.
	nearQuota = 0.8
)

func keyPage(page, key string) string { return page + "?key=" + url.QueryEscape(key) }

// oneLine returns a line of a concern. topic is "" if the manual has nothing to add to it.
func oneLine(topic, format string, args ...any) []apitypes.Notice {
	return []apitypes.Notice{{Message: fmt.Sprintf(format, args...), Topic: topic}}
}

// survey collects the concerns about the keys of a scope. Those about the server concern everybody.
type survey struct {
	*Present
	within scope.Scope
	items  []apitypes.Concern
	counts *apitypes.CauseCounts
	// explained has the keys whose holders and waiters an earlier item explains.
	explained map[string]bool
	// isComplete means that no list is shortened.
	isComplete bool
}

// most returns how many items a list with some limit may have.
func (s *survey) most(limit int) int {
	if s.isComplete {
		return math.MaxInt
	}
	return limit
}

// AttentionOf lists what is wrong with the server, and with the keys of a scope. allClear is what it says if nothing is.
func AttentionOf(p *Present, within scope.Scope, allClear string) *apitypes.Attention {
	return (&survey{Present: p, within: within}).attention(allClear)
}

// CompleteAttentionOf is AttentionOf with an item for every job, key and namespace that has a problem.
func CompleteAttentionOf(p *Present, within scope.Scope) *apitypes.Attention {
	return (&survey{Present: p, within: within, isComplete: true}).attention("")
}

func (s *survey) attention(allClear string) *apitypes.Attention {
	p := s.Present
	s.items, s.explained = []apitypes.Concern{}, map[string]bool{}
	h := &p.Health
	isElsewhere := func(n apitypes.Notice) bool { return isAboutNodes(n) || n.HasCause(causeDeadlock) }
	s.addNodes(h, p.Clustered)
	s.addNotices("problem", slices.DeleteFunc(slices.Clone(h.Problems), isElsewhere))
	if p.KnowsLocks {
		s.addDeadlocks()
		s.addJobs()
		s.addStuckLocks()
		s.addQueues()
		s.addNearLimits()
		s.addNearQuotas()
	}
	s.addNotices("warning", slices.Concat(h.Warnings, h.Advisories))

	severeFirst := slices.DeleteFunc(slices.Clone(s.items), func(c apitypes.Concern) bool { return !c.Severe })
	others := slices.DeleteFunc(s.items, func(c apitypes.Concern) bool { return c.Severe })
	f := &apitypes.Attention{Items: append(severeFirst, others...), Causes: s.counts}
	if p.KnowsLocks && len(f.Items) == 0 {
		f.AllClear = allClear
	}
	return f
}

// addRest adds the item that stands for those beyond maxConcerns. what is a plural.
func (s *survey) addRest(kind string, total int, severe bool, what string, link apitypes.PageLink) {
	if total <= s.most(maxConcerns) {
		return
	}
	s.items = append(s.items, apitypes.Concern{
		Kind: kind, Label: fmt.Sprintf("%d more", total-maxConcerns), Severe: severe, Title: fmt.Sprintf("%d more", total-maxConcerns),
		Lines: oneLine("", "only %d of %d %s are shown", maxConcerns, total, what), Links: []apitypes.PageLink{link},
	})
}

// addNodes adds one item for all problems of the nodes, because a node that is down also costs the fault tolerance or the leader.
func (s *survey) addNodes(h *apitypes.Health, clustered bool) {
	problems := slices.DeleteFunc(slices.Clone(h.Problems), func(n apitypes.Notice) bool { return !isAboutNodes(n) })
	if len(problems) == 0 {
		return
	}
	c := apitypes.Concern{Kind: "nodes", Label: "nodes", Lines: problems}
	if h.State == apitypes.StateUnavailable {
		c.Kind, c.Label, c.Severe = "outage", "no locks are granted", true
	}
	if clustered {
		c.Links = []apitypes.PageLink{{Text: "Show the nodes", Page: "cluster"}}
	}
	s.items = append(s.items, c)
}

// addNotices adds one item for the notices with the same name, as a pager has one incident for them.
func (s *survey) addNotices(kind string, notices []apitypes.Notice) {
	places := map[string]int{}
	for _, n := range notices {
		n.WithoutKeys = nil
		place, seen := places[n.Name]
		if seen {
			s.items[place].Lines = append(s.items[place].Lines, n)
			continue
		}

		c := apitypes.Concern{Kind: kind, Label: kind, Lines: []apitypes.Notice{n}}
		if n.Kind == apitypes.KindLimitReached {
			c.Kind, c.Label, c.Severe = "limit", "limit reached", true
			c.Links = []apitypes.PageLink{whoFillsIt, showLimits}
		}
		places[n.Name] = len(s.items)
		s.items = append(s.items, c)
	}
}

var (
	whoFillsIt = apitypes.PageLink{Text: "Show who uses the most", Page: "clients?show=namespaces"}
	showJobs   = apitypes.PageLink{Text: "Show all jobs", Page: "jobs"}
	showLimits = apitypes.PageLink{Text: "Show the limits", Page: "cluster?show=limits"}
)

func (s *survey) addDeadlocks() {
	total := 0
	for _, cycle := range s.Deadlocks {
		inScope := slices.ContainsFunc(cycle, func(step service.Step) bool { return s.within.Contains(step.Holds) })
		if !inScope {
			continue
		}
		for _, step := range cycle {
			s.explained[step.Holds] = true
		}
		total++
		if total <= s.most(maxConcerns) {
			s.items = append(s.items, s.deadlockConcern(cycle))
		}
	}
	s.addRest("deadlock", total, true, "deadlocks", apitypes.PageLink{Text: "Show all deadlocks", Page: "history?kind=deadlock"})
}

// deadlockConcern advises what DeadlockOf does, with actions instead of commands: a stop if a holder allows it, and else a release.
func (s *survey) deadlockConcern(cycle service.Deadlock) apitypes.Concern {
	c := apitypes.Concern{Kind: "deadlock", Label: "deadlock", Severe: true, Lines: oneLine(explain.Deadlock, "%s", cycleText(cycle))}
	c.Title, c.Where = TitleDeadlock, cycle[0].Holds
	for _, step := range cycle[:min(len(cycle), deadlockSteps)] {
		addSource(&c, s.Key(step.Holds), step.Token)
		c.Keys = append(c.Keys, step.Holds)
		c.Programs = append(c.Programs, grouping.ProgramOf(step.Holder))
	}
	step, found := stoppableStep(cycle)
	if !found {
		c.Lines[0].Hint = "To break the deadlock, kill the process of " + nameOf(cycle[0].Holder) + ". Then force the release of its lock."
		c.Links = []apitypes.PageLink{{Text: "Show the lock to release", Page: keyPage("key", cycle[0].Holds)}}
		return c
	}

	c.Lines[0].Hint = "To break the deadlock, stop " + nameOf(step.Holder) + ". " +
		"If that fails, kill its process and force the release of its lock."
	c.Links = []apitypes.PageLink{{Text: "Show the lock", Page: keyPage("key", step.Holds)}}
	c.Stop = s.stopTargetOf(step.Holds, step.Token, step.Holder)
	return c
}

func (s *survey) addNearLimits() {
	for _, l := range s.Limits {
		isNear := !l.Rejecting && l.Use >= l.AcceptBelow
		if !isNear {
			continue
		}
		lines := oneLine(explain.Admission,
			"%s: %d of %d are in use; at %d, new acquires fail as busy", l.Name, l.Use, l.Limit, l.RejectAt)
		links := []apitypes.PageLink{whoFillsIt, showLimits}
		s.items = append(s.items, apitypes.Concern{Kind: "limit", Label: "near a limit", Lines: lines, Links: links, Where: l.Name})
	}

	conns := s.Connections
	if conns.Limit > 0 && 100*conns.Use >= service.AcceptPercent*conns.Limit {
		lines := oneLine(explain.Connections,
			"connections: %d of %d are open; at the limit, new clients can't connect", conns.Use, conns.Limit)
		links := []apitypes.PageLink{{Text: "Show the connections", Page: "clients"}}
		s.items = append(s.items, apitypes.Concern{Kind: "limit", Label: "near a limit", Lines: lines, Links: links, Where: "connections"})
	}
}

func (s *survey) addNearQuotas() {
	fullness := func(n apitypes.Namespace) float64 { return max(n.Locks.Ratio(), n.Waiters.Ratio()) }
	near := slices.DeleteFunc(slices.Clone(s.Namespaces), func(n apitypes.Namespace) bool { return fullness(n) < nearQuota || !s.within.Contains(n.Prefix) })
	slices.SortStableFunc(near, func(x, y apitypes.Namespace) int { return cmp.Compare(fullness(y), fullness(x)) })
	for _, n := range near[:min(len(near), s.most(maxConcerns))] {
		quota, what := n.Locks, "locks"
		if n.Waiters.Ratio() > n.Locks.Ratio() {
			quota, what = n.Waiters, "waiters"
		}
		c := apitypes.Concern{Kind: "quota", Label: "near a quota", Links: []apitypes.PageLink{whoFillsIt}, Where: n.Prefix}
		c.Lines = oneLine(explain.Quota, "the namespace %q has %d of its %d %s: once the quota is reached, new ones are rejected",
			n.Prefix, quota.Use, quota.Limit, what)
		if quota.Use >= quota.Limit {
			c.Label, c.Severe = "quota reached", true
		}
		s.items = append(s.items, c)
	}
	s.addRest("quota", len(near), false, "namespaces that are near a quota", whoFillsIt)
}
