package diagnosis

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/manual/explain"
	"github.com/ticketing-io/ticketing/core/service"
)

// culprits is the number of clients and of prefixes that a health problem names.
const culprits = 3

// addLimits adds a problem for each limit that rejects acquires, and says who fills it.
func (s *Server) addLimits(h *apitypes.Health) {
	for _, g := range s.Limits {
		if !g.Rejecting {
			continue
		}
		u := s.Usage
		n := limitNotice(&g, &u)
		n.Name, n.Topic = noticeName(causeLimit, g.Name), explain.Admission
		u.Locks.Prefixes, u.Waiters.Prefixes = withHiddenNames(u.Locks.Prefixes), withHiddenNames(u.Waiters.Prefixes)
		n.WithoutKeys = new(limitNotice(&g, &u))
		h.AddProblem(apitypes.StateDegraded, n)
	}
}

const hintSlowCommits = "Commits are too slow for the load: check the disks. See the runbook: TicketingAdmissionLimitReached."

// limitNotice describes a limit that rejects acquires.
func limitNotice(g *apitypes.Limit, u *apitypes.Usage) apitypes.Notice {
	who, hint := "", hintSlowCommits
	switch g.Name {
	case service.GateKeys.String():
		who, hint = culpritsOf(u.Locks), releaseHint(u)
	case service.GateWaiters.String():
		who = culpritsOf(u.Waiters)
		hint = "Stop the client that waits the most, which ends its waits, or find the holder that blocks it: ticketing locks list --contended"
	}
	message := fmt.Sprintf("%s limit reached (%d of %d): new acquires fail as busy%s", g.Name, g.Use, g.Limit, who)
	return apitypes.Notice{Kind: apitypes.KindLimitReached, Message: message, Hint: hint}
}

func withHiddenNames(prefixes []apitypes.UsagePart) []apitypes.UsagePart {
	hidden := slices.Clone(prefixes)
	for i := range hidden {
		hidden[i].Name = hiddenKey
	}
	return hidden
}

// culpritsOf names the largest parts.
func culpritsOf(s apitypes.UsageSummary) string {
	var b strings.Builder
	name := func(kind string, parts []apitypes.UsagePart) {
		for i, p := range parts[:min(len(parts), culprits)] {
			if i == 0 || 10*p.Count >= s.Total {
				fmt.Fprintf(&b, "; %s '%s' has %d", kind, quotable(p.Name), p.Count)
			}
		}
	}
	name("client", s.Clients)
	name("prefix", s.Prefixes)
	return b.String()
}

// releaseHint returns advice that ends with a command.
func releaseHint(u *apitypes.Usage) string {
	const command = "ticketing locks release-all"
	leads := func(parts []apitypes.UsagePart) bool {
		return len(parts) > 0 && 2*parts[0].Count > u.Locks.Total && quotable(parts[0].Name) == parts[0].Name
	}
	flags := ""
	if leads(u.Locks.Prefixes) {
		flags = " --prefix '" + u.Locks.Prefixes[0].Name + "'"
		if 2*u.Cooling > u.Locks.Total {
			return "Most keys are cooling down. If their jobs may run again, preview the end of the cooldowns: " + command + flags + " --cooldowns"
		}
	}
	if leads(u.Locks.Clients) {
		flags += " --client '" + u.Locks.Clients[0].Name + "'"
	}
	if flags == "" {
		return `Stop the clients that leak locks, and free these with "` + command + `". To find them: ticketing locks usage`
	}
	return "If these locks have leaked, stop the client. Then wait for their leases, or preview their release: " + command + flags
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
