package finding

import (
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/manual/explain"
	"github.com/ticketing-io/ticketing/internal/base/limits"
)

const slowCommits = "Commits are too slow for the load: check the disks. " +
	"See the runbook: TicketingAdmissionLimitReached."

var (
	refusal = Words{Title: "Limit reached", Topic: explain.Refusals}
	quota   = Words{
		Title: "Near a quota", Label: "near a quota", Topic: explain.Quota,
		Says: "the namespace {namespace} has {use} of its {limit} {what}: " +
			"once the quota is reached, new ones are rejected",
	}
)

// The kinds about limits and quotas. The load must not stop the restarts that raise a limit.
var (
	LimitReached = add(Kind{
		Name: "limit", Code: apitypes.KindLimitReached, Group: "limit", About: OfLimit,
		Level: Degraded, Notifies: true, AllowsRestart: true, Severe: true, Words: Words{
			Title: "Limit reached", Label: "limit reached", Topic: explain.Admission, Advice: slowCommits,
			Says: "{name} limit reached ({use} of {limit}): new acquires fail as busy{culprits}",
		},
	})
	RefusedWork = add(Kind{
		Name: "limit", Code: apitypes.KindRefusedWork, About: OfLimit, Role: Remarks,
		Level: Degraded, Notifies: true, AllowsRestart: true, Words: refusal,
	})
	RefusedBurst = add(Kind{
		Name: "limit", Code: apitypes.KindRefusedWork, About: OfLimit, Role: Remarks, Level: Advisory, Words: refusal,
	})
	NearLimit = add(Kind{Group: "limit", Words: Words{
		Title: "Near a limit", Label: "near a limit", Topic: explain.Admission,
		Says: "{name}: {use} of {limit} are in use; at {reject}, new acquires fail as busy",
	}})
	NearQuota    = add(Kind{Group: "quota", About: OfNamespace, Role: Joins, Words: quota})
	QuotaReached = add(Kind{Group: "quota", About: OfNamespace, Role: Titles, Severe: true, Words: Words{
		Title: "Quota reached", Label: "quota reached",
	}.Or(quota)})
)

// The cases of LimitReached and NearLimit.
var (
	ManyWaiters = Words{
		Advice: "Stop the client that waits the most, which ends its waits, or find the holder that blocks it: " +
			"`ticketing locks list --contended`",
	}
	ManyCooldowns = Words{
		Advice: "Most keys are cooling down. If their jobs may run again, preview the end of the cooldowns: " +
			"`ticketing locks release-all{flags} --cooldowns`",
	}
	ManyLeaks = Words{
		Advice: "Stop the clients that leak locks, and free these with \"ticketing locks release-all\". " +
			"To find them: `ticketing locks usage`",
	}
	OneLeak = Words{
		Advice: "If these locks have leaked, stop the client. Then wait for their leases, or preview their release: " +
			"`ticketing locks release-all{flags}`",
	}
	ManyConnections = Words{
		Topic: explain.Connections,
		Says:  "connections: {use} of {limit} are open; at the limit, new clients can't connect",
	}
)

func refused(topic, limit, effect, advice string) Words {
	return Words{Topic: topic, Says: limit + " reached{where} in the last {minutes} minutes: " + effect, Advice: advice}
}

// RefusalCases has the cases of RefusedWork and RefusedBurst by their limits.
var RefusalCases = map[string]Words{
	limits.Connections: refused(explain.Connections, "connection limit", "new connections or waiters were refused",
		"Raise max_connections on all nodes and restart them, or find the client that has too many: "+
			"`ticketing connections list`"),
	limits.Handshakes: refused(explain.Connections, "handshake limit",
		"new connections were closed, and their clients had to reconnect",
		"Spread the starts of the clients, or raise max_connections: a quarter of them may be in their handshake."),
	limits.OpenFiles: refused(explain.Connections, "limit of open files", "new connections had to wait",
		"Raise the limit of the server's process (ulimit -n, LimitNOFILE=), and restart it."),
	limits.HTTPConnections: refused(explain.Connections, "HTTP connection limit",
		"new connections or waiters were refused",
		"Raise http.max_connections on all nodes, or find the client that has too many: "+
			"`ticketing connections list --all-nodes`"),
	limits.Acquires: refused("", "acquires limit", "acquires failed as busy", slowCommits),
	limits.Keys: refused("", "keys limit", "acquires of new keys failed as busy",
		"Stop the clients that leak locks. To find them: `ticketing locks usage`"),
	limits.Waiters: refused("", "waiters limit", "acquires failed as busy",
		"Raise max_total_waiters, or find the client that waits the most: `ticketing locks usage`"),
	limits.KeyWaiters: refused("", "limit of waiters for one key", "acquires failed as busy",
		"Raise max_waiters, or find the key and its holder: `ticketing locks list --contended`"),
	limits.Observers: refused("", "observers limit", "observers and holders that watch for a stop had to ask again",
		"Observe fewer keys, or share one observer in each process. To see the clients: `ticketing connections list`"),
	limits.Reports: refused("", "limit of queued reports",
		"reports of watched runs or declarations had to be sent again",
		"Commits are too slow for the reports: check the disks, or spread the starts of the jobs."),
	limits.Jobs: refused("", "limit of job records", "new jobs were refused",
		"Remove the records of former jobs: `ticketing jobs forget KEY`"),
	limits.WatchedJobs: refused("", "limit of watched job records",
		"new watched jobs were not recorded, so their failures won't trigger alerts",
		"Split the machines over several clusters, or remove the records of former watched jobs: "+
			"`ticketing jobs forget KEY`"),
}
