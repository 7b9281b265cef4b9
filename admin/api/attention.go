package api

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"

	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/base/scope"
	"github.com/ticketing-io/ticketing/internal/jobs"
	"github.com/ticketing-io/ticketing/internal/manual/explain"
)

const (
	// maxConcerns is how many deadlocks, jobs without an incident, queues and quotas the attention names, of each.
	// One more item counts the rest.
	maxConcerns = 5
	// nearQuota is the part of a namespace's quota from which it needs attention.
	nearQuota = 0.8
)

// kindLimitReached marks the problem of a limit that rejects acquires.
const kindLimitReached = "limit_reached"

// attention lists what is wrong now, the worst first. It has one item for each cause.
type attention struct {
	Items []concern `json:"items"`
	// AllClear is set only if this node knows all locks and jobs, and Items is empty.
	AllClear string `json:"all_clear,omitempty"`
	// Causes is nil if this node doesn't know the jobs.
	Causes *causeCounts `json:"causes,omitempty"`
}

// causeCounts counts what is wrong with jobs, also beyond the items. It names no keys.
type causeCounts struct {
	Incidents int `json:"incidents"` // open ones, as a pager counts them
	Jobs      int `json:"jobs"`      // in these incidents
	Others    int `json:"others"`    // jobs with a problem, but without an incident
}

// concern is one thing that is wrong.
type concern struct {
	Kind   string       `json:"kind"`
	Label  string       `json:"label"`            // its state in a word or two
	Severe bool         `json:"severe,omitempty"` // work is not being done
	Key    string       `json:"key,omitempty"`    // if it is about one key
	Lines  []Notice     `json:"lines"`            // the cause, and then its effects
	Links  []pageLink   `json:"links,omitempty"`  // the first leads to the cause
	Stop   *stopTarget  `json:"stop,omitempty"`   // stopping it may end the problem
	Pause  *pauseTarget `json:"pause,omitempty"`
	// Sources are kept apart from Lines, so that a support archive can remove them.
	Sources []holdSource `json:"sources,omitempty"`

	// These are only for jobs.
	Headline string        `json:"headline,omitempty"` // the cause in one line
	Commands []command     `json:"commands,omitempty"` // the first shows the details
	Incident *openIncident `json:"incident,omitempty"` // nil if no pager has it
}

// command is a command line, with the case in which it helps.
type command struct {
	Text    string `json:"text"`
	Command string `json:"command"`
}

type pageLink struct {
	Text string `json:"text"`
	Page string `json:"page"` // of the console, such as "job?key=a"
}

// stopTarget is a grant, or a watched run.
type stopTarget struct {
	Key       string `json:"key"`
	Token     string `json:"token"`
	Client    string `json:"client"`
	Stoppable bool   `json:"stoppable,omitempty"`
	Job       bool   `json:"job,omitempty"` // the key is a job that is not paused yet
	Watched   bool   `json:"watched,omitempty"`
}

type pauseTarget struct {
	Key     string `json:"key"`
	Watched bool   `json:"watched,omitempty"`
}

func keyPage(page, key string) string { return page + "?key=" + url.QueryEscape(key) }

// oneLine returns a line of a concern. topic is "" if the manual has nothing to add to it.
func oneLine(topic, format string, args ...any) []Notice {
	return []Notice{{Message: fmt.Sprintf(format, args...), Topic: topic}}
}

// survey collects the concerns about the keys of a scope. Those about the server concern everybody.
type survey struct {
	api    *API
	within scope.Scope
	causes jobs.Causes
	items  []concern
	counts *causeCounts
	// explained has the keys whose holders and waiters an earlier item explains.
	explained map[string]bool
}

// attentionOf needs the figures and the health of o. allClear is what it says if nothing is wrong.
func (a *API) attentionOf(o *Overview, within scope.Scope, allClear string) *attention {
	s := survey{api: a, within: within, causes: a.Memory.History.Causes(), items: []concern{}, explained: map[string]bool{}}
	h := &o.Health
	isElsewhere := func(n Notice) bool { return n.isAboutNodes() || n.hasCause(causeDeadlock) }
	s.addNodes(h, o.Node.Clustered)
	s.addNotices("problem", slices.DeleteFunc(slices.Clone(h.Problems), isElsewhere))
	knowsLocks := o.Node.Outage == ""
	if knowsLocks {
		s.addDeadlocks(h)
		s.addJobs()
		s.addQueues()
		s.addNearLimits(&o.Stats)
		s.addNearQuotas()
	}
	s.addNotices("warning", slices.Concat(h.Warnings, h.Advisories))

	severeFirst := slices.DeleteFunc(slices.Clone(s.items), func(c concern) bool { return !c.Severe })
	others := slices.DeleteFunc(s.items, func(c concern) bool { return c.Severe })
	f := &attention{Items: append(severeFirst, others...), Causes: s.counts}
	if knowsLocks && len(f.Items) == 0 {
		f.AllClear = allClear
	}
	return f
}

// addRest adds the item that stands for those beyond maxConcerns. what is a plural.
func (s *survey) addRest(kind string, total int, severe bool, what string, link pageLink) {
	if total <= maxConcerns {
		return
	}
	s.items = append(s.items, concern{
		Kind: kind, Label: fmt.Sprintf("%d more", total-maxConcerns), Severe: severe,
		Lines: oneLine("", "only %d of %d %s are shown", maxConcerns, total, what), Links: []pageLink{link},
	})
}

// addNodes adds one item for all problems of the nodes, because a node that is down also costs the fault tolerance or the leader.
func (s *survey) addNodes(h *Health, clustered bool) {
	problems := slices.DeleteFunc(slices.Clone(h.Problems), func(n Notice) bool { return !n.isAboutNodes() })
	if len(problems) == 0 {
		return
	}
	c := concern{Kind: "nodes", Label: "nodes", Lines: problems}
	if h.State == StateUnavailable {
		c.Kind, c.Label, c.Severe = "outage", "no locks are granted", true
	}
	if clustered {
		c.Links = []pageLink{{"Show the nodes", "cluster"}}
	}
	s.items = append(s.items, c)
}

// addNotices adds one item for the notices with the same name, as a pager has one incident for them.
func (s *survey) addNotices(kind string, notices []Notice) {
	places := map[string]int{}
	for _, n := range notices {
		n.WithoutKeys = nil
		place, seen := places[n.Name]
		if seen {
			s.items[place].Lines = append(s.items[place].Lines, n)
			continue
		}

		c := concern{Kind: kind, Label: kind, Lines: []Notice{n}}
		if n.Kind == kindLimitReached {
			c.Kind, c.Label, c.Severe = "limit", "limit reached", true
			c.Links = []pageLink{whoFillsIt, showLimits}
		}
		places[n.Name] = len(s.items)
		s.items = append(s.items, c)
	}
}

var (
	whoFillsIt = pageLink{"Show who uses the most", "clients?show=namespaces"}
	showJobs   = pageLink{"Show all jobs", "jobs"}
	showLimits = pageLink{"Show the limits", "cluster?show=limits"}
)

func (s *survey) addDeadlocks(h *Health) {
	if len(h.Deadlocks) == 0 { // the search reads all waiters
		return
	}
	total := 0
	for _, cycle := range s.api.Locks.(deadlockFinder).Deadlocks() {
		inScope := slices.ContainsFunc(cycle, func(step service.Step) bool { return s.within.Contains(step.Holds) })
		if !inScope {
			continue
		}
		for _, step := range cycle {
			s.explained[step.Holds] = true
		}
		total++
		if total <= maxConcerns {
			s.items = append(s.items, s.api.deadlockConcern(cycle))
		}
	}
	s.addRest("deadlock", total, true, "deadlocks", pageLink{"Show all deadlocks", "history?kind=deadlock"})
}

// deadlockConcern advises what DeadlockOf does, with actions instead of commands: a stop if a holder allows it, and else a release.
func (a *API) deadlockConcern(cycle service.Deadlock) concern {
	c := concern{Kind: "deadlock", Label: "deadlock", Severe: true, Lines: oneLine(explain.Deadlock, "%s", cycleText(cycle))}
	for _, step := range cycle[:min(len(cycle), deadlockSteps)] {
		c.addSource(a.Locks.Key(step.Holds), step.Token)
	}
	step, found := stoppableStep(cycle)
	if !found {
		c.Lines[0].Hint = "To break the deadlock, kill the process of " + nameOf(cycle[0].Holder) + ". Then force the release of its lock."
		c.Links = []pageLink{{"Show the lock to release", keyPage("key", cycle[0].Holds)}}
		return c
	}

	c.Lines[0].Hint = "To break the deadlock, stop " + nameOf(step.Holder) + ". " +
		"If that fails, kill its process and force the release of its lock."
	c.Links = []pageLink{{"Show the lock", keyPage("key", step.Holds)}}
	c.Stop = a.stopTargetOf(step.Holds, step.Token, step.Holder)
	return c
}

func (s *survey) addNearLimits(stats *Stats) {
	for _, l := range stats.Limits {
		isNear := !l.Rejecting && l.Use >= l.AcceptBelow
		if !isNear {
			continue
		}
		lines := oneLine(explain.Admission,
			"%s: %d of %d are in use; at %d, new acquires fail as busy", l.Name, l.Use, l.Limit, l.RejectAt)
		s.items = append(s.items, concern{Kind: "limit", Label: "near a limit", Lines: lines, Links: []pageLink{whoFillsIt, showLimits}})
	}

	conns := stats.Connections
	if conns.Limit > 0 && conns.Open >= percent(service.AcceptPercent, conns.Limit) {
		lines := oneLine(explain.Connections,
			"connections: %d of %d are open; at the limit, new clients can't connect", conns.Open, conns.Limit)
		links := []pageLink{{"Show the connections", "clients"}}
		s.items = append(s.items, concern{Kind: "limit", Label: "near a limit", Lines: lines, Links: links})
	}
}

func (s *survey) addNearQuotas() {
	fullness := func(n Namespace) float64 { return max(n.Locks.Ratio(), n.Waiters.Ratio()) }
	near := slices.DeleteFunc(s.api.allNamespaces(), func(n Namespace) bool { return fullness(n) < nearQuota || !s.within.Contains(n.Prefix) })
	slices.SortStableFunc(near, func(x, y Namespace) int { return cmp.Compare(fullness(y), fullness(x)) })
	for _, n := range near[:min(len(near), maxConcerns)] {
		quota, what := n.Locks, "locks"
		if n.Waiters.Ratio() > n.Locks.Ratio() {
			quota, what = n.Waiters, "waiters"
		}
		c := concern{Kind: "quota", Label: "near a quota", Links: []pageLink{whoFillsIt}}
		c.Lines = oneLine(explain.Quota, "the namespace %q has %d of its %d %s: once the quota is reached, new ones are rejected",
			n.Prefix, quota.Use, quota.Limit, what)
		if quota.Use >= quota.Limit {
			c.Label, c.Severe = "quota reached", true
		}
		s.items = append(s.items, c)
	}
	s.addRest("quota", len(near), false, "namespaces that are near a quota", whoFillsIt)
}
