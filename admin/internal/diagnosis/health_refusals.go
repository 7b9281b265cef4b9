package diagnosis

import (
	"fmt"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/manual/explain"
	"github.com/ticketing-io/ticketing/internal/base/limits"
)

// refusalTexts says for each limit what it has done, and what to do.
var refusalTexts = map[string]struct{ name, effect, hint, topic string }{
	limits.Connections: {
		"connection limit", "new connections or waiters were refused",
		"Raise max_connections on all nodes and restart them, or find the client that has too many: ticketing connections list", explain.Connections,
	},
	limits.Handshakes: {
		"handshake limit", "new connections were closed, and their clients had to reconnect",
		"Spread the starts of the clients, or raise max_connections: a quarter of them may be in their handshake.", explain.Connections,
	},
	limits.OpenFiles: {
		"limit of open files", "new connections had to wait",
		"Raise the limit of the server's process (ulimit -n, LimitNOFILE=), and restart it.", explain.Connections,
	},
	limits.HTTPConnections: {
		"HTTP connection limit", "new connections or waiters were refused",
		"Raise http.max_connections on all nodes, or find the client that has too many: ticketing connections list --all-nodes", explain.Connections,
	},
	limits.Acquires: {
		"acquires limit", "acquires failed as busy", hintSlowCommits, explain.Refusals,
	},
	limits.Keys: {
		"keys limit", "acquires of new keys failed as busy",
		"Stop the clients that leak locks. To find them: ticketing locks usage", explain.Refusals,
	},
	limits.Waiters: {
		"waiters limit", "acquires failed as busy",
		"Raise max_total_waiters, or find the client that waits the most: ticketing locks usage", explain.Refusals,
	},
	limits.KeyWaiters: {
		"limit of waiters for one key", "acquires failed as busy",
		"Raise max_waiters, or find the key and its holder: ticketing locks list --contended", explain.Refusals,
	},
	limits.Observers: {
		"observers limit", "observers and holders that watch for a stop had to ask again",
		"Observe fewer keys, or share one observer in each process. To see the clients: ticketing connections list", explain.Refusals,
	},
	limits.Reports: {
		"limit of queued reports", "reports of watched runs or declarations had to be sent again",
		"Commits are too slow for the reports: check the disks, or spread the starts of the jobs.", explain.Refusals,
	},
	limits.Jobs: {
		"limit of job records", "new jobs were refused",
		"Remove the records of former jobs: ticketing jobs forget KEY", explain.Refusals,
	},
	limits.WatchedJobs: {
		"limit of watched job records", "new watched jobs were not recorded, so their failures won't trigger alerts",
		"Split the machines over several clusters, or remove the records of former watched jobs: ticketing jobs forget KEY", explain.Refusals,
	},
}

// addRefusals adds a problem for each limit that has recently refused work on any member, and an advisory for a short burst.
// It leaves out the gates that are still closed, for which addLimits says more.
func (s *Server) addRefusals(h *apitypes.Health) {
	st := &s.State
	nodes := make(map[string][]string) // by limit
	for _, limit := range strings.Fields(st.LimitsReached) {
		nodes[limit] = []string{st.ID}
	}
	for _, m := range s.Members {
		if m.ID == st.ID {
			continue
		}
		for _, limit := range strings.Fields(m.LimitsReached) {
			nodes[limit] = append(nodes[limit], m.ID)
		}
	}

	for _, limit := range limits.All() {
		isClosedGate := slices.ContainsFunc(s.Limits, func(g apitypes.Limit) bool { return g.Name == limit && g.Rejecting })
		switch {
		case isClosedGate:
		case len(nodes[limit]) > 0:
			h.AddProblem(apitypes.StateDegraded, refusalNotice(limit, nodes[limit], st.Clustered))
		case len(nodes[limits.Burst(limit)]) > 0:
			h.Advisories = append(h.Advisories, refusalNotice(limit, nodes[limits.Burst(limit)], st.Clustered))
		}
	}
}

func refusalNotice(limit string, nodes []string, clustered bool) apitypes.Notice {
	where := ""
	if clustered {
		where = " on node " + strings.Join(slices.Sorted(slices.Values(nodes)), ", ")
	}
	text := refusalTexts[limit]
	message := fmt.Sprintf("%s reached%s in the last %.0f minutes: %s", text.name, where, limits.Window.Minutes(), text.effect)
	return apitypes.Notice{Name: noticeName(causeLimit, limit), Kind: apitypes.KindRefusedWork, Topic: text.topic, Message: message, Hint: text.hint}
}
