package diagnosis

import (
	"cmp"
	"net/url"
	"slices"
	"strconv"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/finding"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/base/scope"
)

const (
	// maxConcerns is how many deadlocks, jobs without an incident, stuck locks, queues and quotas the attention names,
	// of each. One more item counts the rest.
	maxConcerns = 5
	// maxQueues is the same limit for the complete findings about queues, of which there can be thousands.
	maxQueues = 500
	// nearQuota is the part of a namespace's quota from which it needs attention.
	nearQuota = 0.8
)

func keyPage(page, key string) string { return page + "?key=" + url.QueryEscape(key) }

func linkTo(text, page string) []apitypes.PageLink {
	return []apitypes.PageLink{{Text: text, Page: page}}
}

var (
	whoFillsIt = apitypes.PageLink{Text: "Show who uses the most", Page: "clients?show=namespaces"}
	showJobs   = apitypes.PageLink{Text: "Show all jobs", Page: "jobs"}
	showQueues = apitypes.PageLink{Text: "Show all queues", Page: "keys?contended=1&sort=waiters&order=desc"}
	showLimits = apitypes.PageLink{Text: "Show the limits", Page: "cluster?show=limits"}
)

// survey collects the findings about the keys of a scope. Those about the server concern everybody.
type survey struct {
	*Present
	within scope.Scope
	found  finding.List
	counts *apitypes.CauseCounts
	// explained has the keys whose holders and waiters an earlier finding explains.
	explained map[string]bool
	// isComplete means that no list is shortened.
	isComplete bool
}

// Findings returns all findings about the server and the keys of a scope, one for each cause, the severe ones first.
func (p *Present) Findings(within scope.Scope) finding.List {
	return (&survey{Present: p, within: within, isComplete: true}).findings()
}

// Attention returns the first findings of each kind as the API's items. allClear is what it says if nothing is wrong.
func (p *Present) Attention(within scope.Scope, allClear string) *apitypes.Attention {
	s := survey{Present: p, within: within}
	found := s.findings().Where(func(f *finding.Finding) bool { return !f.Kind.Neutral })
	a := &apitypes.Attention{Items: []apitypes.Concern{}, Causes: s.counts}
	for _, f := range found {
		a.Items = append(a.Items, f.Concern())
	}
	if p.KnowsLocks && len(found) == 0 {
		a.AllClear = allClear
	}
	return a
}

func (s *survey) findings() finding.List {
	s.explained = map[string]bool{}
	s.addByName((*finding.Finding).IsAboutNodes)
	s.addByName(func(f *finding.Finding) bool { return f.Kind.Level >= finding.Degraded && !f.IsAboutNodes() })
	if s.KnowsLocks {
		s.addDeadlocks()
		s.addJobs()
		s.addStuckLocks()
		s.addQueues()
		s.addNearLimits()
		s.addNearQuotas()
	}
	s.addByName(func(f *finding.Finding) bool { return f.Kind.Level == finding.Warning })
	s.addByName(func(f *finding.Finding) bool { return f.Kind.Level == finding.Advisory })
	others := s.found.Where(func(f *finding.Finding) bool { return !f.IsSevere() })
	return append(s.found.Where((*finding.Finding).IsSevere), others...)
}

// addSome adds a finding for each element of a list. Beyond a limit, one finding counts the rest, which are like a kind
// and have a plural as their name.
func addSome[T any](
	s *survey, list []T, limit int, describe func(T) finding.Finding,
	like *finding.Kind, plural string, all apitypes.PageLink,
) {
	for i, element := range list {
		if i == limit && !s.isComplete || i == maxQueues && like.About == finding.OfWaits {
			rest := finding.Rest(like, plural, i, len(list))
			rest.Links = []apitypes.PageLink{all}
			s.found = append(s.found, rest)
			return
		}
		s.found = append(s.found, describe(element))
	}
}

// where returns the elements for which a test is true.
func where[T any](list []T, isWanted func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(list), func(element T) bool { return !isWanted(element) })
}

// addByName adds some findings about the server. Those with the same name become one, as they do for a pager. So do
// all about the nodes, because a node that is down also costs the fault tolerance or the leader.
func (s *survey) addByName(isWanted func(*finding.Finding) bool) {
	first := len(s.found)
	for _, f := range s.OfServer.Where(isWanted) {
		isSame := func(other finding.Finding) bool { return other.Name() == f.Name() || f.IsAboutNodes() }
		if at := slices.IndexFunc(s.found[first:], isSame); at >= 0 {
			s.found[first+at].Effects = append(s.found[first+at].Effects, f)
			continue
		}
		if f.IsAboutNodes() && s.Clustered {
			f.Links = linkTo("Show the nodes", "cluster")
		}
		s.found = append(s.found, f)
	}
}

func (s *survey) addDeadlocks() {
	isInScope := func(step service.Step) bool { return s.within.Contains(step.Holds) }
	cycles := where(s.Deadlocks, func(cycle service.Deadlock) bool { return slices.ContainsFunc(cycle, isInScope) })
	for _, step := range slices.Concat(cycles...) {
		s.explained[step.Holds] = true
	}
	all := apitypes.PageLink{Text: "Show all deadlocks", Page: "history?kind=deadlock"}
	addSome(s, cycles, maxConcerns, s.deadlockFinding, finding.Deadlock, "deadlocks", all)
}

// deadlockFinding offers a stop if a holder allows it, and else leads to a release.
func (s *survey) deadlockFinding(cycle service.Deadlock) finding.Finding {
	f := DeadlockOf(cycle)
	for _, step := range cycle[:len(f.Keys)] {
		addSource(&f, s.Key(step.Holds), step.Token)
	}
	f.Links = linkTo("Show the lock to release", keyPage("key", cycle[0].Holds))
	if at := slices.IndexFunc(cycle, isStoppable); at >= 0 {
		f.Links = linkTo("Show the lock", keyPage("key", cycle[at].Holds))
		f.Stop = s.stopTargetOf(cycle[at].Holds, cycle[at].Token, cycle[at].Holder)
	}
	return f
}

func (s *survey) addNearLimits() {
	for _, l := range s.Limits {
		if !l.Rejecting && l.Use >= l.AcceptBelow {
			s.found = append(s.found, finding.Finding{
				Kind: finding.NearLimit, Subject: finding.Subject{Limit: l.Name},
				Facts: finding.Facts{"name": l.Name, "use": l.Use, "limit": l.Limit, "reject": l.RejectAt},
				Links: []apitypes.PageLink{whoFillsIt, showLimits},
			})
		}
	}
	if c := s.Connections; c.Limit > 0 && 100*c.Use >= service.AcceptPercent*c.Limit {
		s.found = append(s.found, finding.Finding{
			Kind: finding.NearLimit, Subject: finding.Subject{Limit: "connections"}, Case: finding.ManyConnections,
			Facts: finding.Facts{"use": c.Use, "limit": c.Limit}, Links: linkTo("Show the connections", "clients"),
		})
	}
}

func (s *survey) addNearQuotas() {
	fullness := func(n apitypes.Namespace) float64 { return max(n.Locks.Ratio(), n.Waiters.Ratio()) }
	isNear := func(n apitypes.Namespace) bool { return fullness(n) >= nearQuota && s.within.Contains(n.Prefix) }
	near := where(s.Namespaces, isNear)
	slices.SortStableFunc(near, func(x, y apitypes.Namespace) int { return cmp.Compare(fullness(y), fullness(x)) })
	addSome(s, near, maxConcerns, quotaFinding, finding.NearQuota, "namespaces that are near a quota", whoFillsIt)
}

func quotaFinding(n apitypes.Namespace) finding.Finding {
	quota, what := n.Locks, "locks"
	if n.Waiters.Ratio() > n.Locks.Ratio() {
		quota, what = n.Waiters, "waiters"
	}
	f := finding.Finding{Kind: finding.NearQuota, Links: []apitypes.PageLink{whoFillsIt}}
	f.Namespace = n.Prefix
	f.Facts = finding.Facts{"namespace": strconv.Quote(n.Prefix), "use": quota.Use, "limit": quota.Limit, "what": what}
	if quota.Use >= quota.Limit {
		f.Kind = finding.QuotaReached
	}
	return f
}
