package diagnosis

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/finding"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/base/limits"
)

// culprits is the number of clients and of prefixes that a finding names.
const culprits = 3

// addOfLimit adds a finding that takes the limit's recent rejections.
func (x *examination) addOfLimit(kind *finding.Kind, limit string, facts finding.Facts) *finding.Finding {
	f := x.add(kind, "", facts)
	f.Limit, f.HarmSince = limit, x.Now.Add(-limits.Window)
	return f
}

// addLimits adds each limit that rejects acquires, and says who fills it.
func (x *examination) addLimits() {
	for _, g := range x.Limits {
		if !g.Rejecting {
			continue
		}
		facts := finding.Facts{"name": g.Name, "use": g.Use, "limit": g.Limit, "culprits": ""}
		f := x.addOfLimit(finding.LimitReached, g.Name, facts)
		f.Links = []apitypes.PageLink{whoFillsIt, showLimits}
		switch g.Name {
		case service.GateKeys.String():
			facts["culprits"] = culpritsOf(x.Usage.Locks)
			f.Case, facts["flags"] = howToRelease(&x.Usage)
		case service.GateWaiters.String():
			f.Case, facts["culprits"] = finding.ManyWaiters, culpritsOf(x.Usage.Waiters)
		}
	}
}

// culpritsOf names the largest parts.
func culpritsOf(s apitypes.UsageSummary) (text []any) {
	name := func(kind string, parts []apitypes.UsagePart, fact func(string) any) {
		for i, p := range parts[:min(len(parts), culprits)] {
			if i == 0 || 10*p.Count >= s.Total {
				text = append(text, "; "+kind+" '", fact(quotable(p.Name)), fmt.Sprint("' has ", p.Count))
			}
		}
	}
	name("client", s.Clients, func(client string) any { return client })
	name("prefix", s.Prefixes, hiddenKey)
	return text
}

func hiddenKey(key string) any { return finding.Private{Fact: key, Public: finding.Hidden} }

// howToRelease returns the advice for too many keys, and the flags of its command.
func howToRelease(u *apitypes.Usage) (advice finding.Words, flags []any) {
	leads := func(parts []apitypes.UsagePart) bool {
		return len(parts) > 0 && 2*parts[0].Count > u.Locks.Total && quotable(parts[0].Name) == parts[0].Name
	}
	if leads(u.Locks.Prefixes) {
		flags = []any{" --prefix '", hiddenKey(u.Locks.Prefixes[0].Name), "'"}
		if 2*u.Cooling > u.Locks.Total {
			return finding.ManyCooldowns, flags
		}
	}
	if leads(u.Locks.Clients) {
		flags = append(flags, " --client '"+u.Locks.Clients[0].Name+"'")
	}
	if flags == nil {
		return finding.ManyLeaks, nil
	}
	return finding.OneLeak, flags
}

// quotable replaces the characters that aren't safe in the single quotes of a shell.
func quotable(text string) string {
	return strings.Map(func(r rune) rune {
		if strings.ContainsRune(`'"\`, r) || !strconv.IsPrint(r) {
			return '?'
		}
		return r
	}, text)
}

// addRefusals adds each limit that has recently refused work on any member, unless addLimits says more about it.
func (x *examination) addRefusals() {
	nodes := make(map[string][]string) // by limit
	for _, limit := range strings.Fields(x.State.LimitsReached) {
		nodes[limit] = []string{x.State.ID}
	}
	for _, m := range x.Members {
		for _, limit := range strings.Fields(m.LimitsReached) {
			if m.ID != x.State.ID {
				nodes[limit] = append(nodes[limit], m.ID)
			}
		}
	}

	for _, limit := range limits.All() {
		kind, refusing := finding.RefusedWork, nodes[limit]
		if refusing == nil {
			kind, refusing = finding.RefusedBurst, nodes[limits.Burst(limit)]
		}
		isClosed := func(g apitypes.Limit) bool { return g.Name == limit && g.Rejecting }
		if refusing == nil || slices.ContainsFunc(x.Limits, isClosed) {
			continue
		}
		facts := finding.Facts{"where": "", "minutes": limits.Window.Minutes()}
		if x.State.Clustered {
			facts["where"] = " on node " + strings.Join(slices.Sorted(slices.Values(refusing)), ", ")
		}
		x.addOfLimit(kind, limit, facts).Case = finding.RefusalCases[limit]
	}
}
