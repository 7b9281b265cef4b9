package main

import "github.com/grafana/grafana-foundation-sdk/go/dashboard"

// The metrics of the eight longest-held locks. Their label is a rank, because keys can be confidential and numerous.
const (
	heldSeconds = "ticketing_longest_held_seconds"
	heldWaiters = "ticketing_longest_held_waiters"
)

// linkLabel is the label of the table column that links to the console.
const linkLabel = "link"

// stuckLocks is the overview's section about waiters and the locks that they wait for.
func stuckLocks() []*dashboard.Panel {
	inNamespaces := spelledOut(leadersPeak("ticketing_namespace_in_use", "prefix", `resource="waiters"`))
	return []*dashboard.Panel{
		locksWithWaiters(),
		graph(panel{
			id: 104, title: "Waiters by namespace", unit: whole, width: 8, height: 6, inConsole: contentionPage,
			about: "Waiting acquires, including standbys, in total and for the ten namespaces with the most waiters. " +
				"The console names the clients that wait, and the holders that they wait for.",
			queries: []query{
				{expr: leadersPeak("ticketing_waiters", ""), legend: "all"},
				{expr: "topk(10, " + inNamespaces + " > 0)", legend: "{{prefix}}"},
			},
		}, belowLine("all"), colored(map[string]string{"all": grey})),
		withStates(tile(panel{
			id: 3, title: "Deadlocks", unit: whole, width: 4, height: 6, limits: limits(good, from(1, bad)),
			about:   "Groups of clients that are waiting for each other's locks. To see which lock to release, run ticketing status.",
			queries: []query{{expr: ofLeader("ticketing_deadlocks", "")}},
		}), state{0, "none", good}),
	}
}

// locksWithWaiters lists those of the longest-held locks that have waiters. Leader elections can occupy all ranks,
// so one more row counts the waiters of the other locks.
func locksWithWaiters() *dashboard.Panel {
	waiters := ofLeader(heldWaiters, "rank")
	allRanksAreUsed := aggregate("min", "", ofLeader(heldSeconds, "rank")) + " > 0"
	others := "(" + ofLeader("ticketing_waiters", "") + " - " + aggregate("sum", "", waiters) + " > 0) and on () " + allRanksAreUsed
	counts := waiters + " > 0 or " + named(others, "rank", "other locks")
	noLock := named(aggregate("max", "", waiters), "rank", none)

	built := table(panel{
		id: 103, title: "Locks that keep clients waiting", width: 12, height: 6, inConsole: contendedKeysPage,
		about: "The longest-held locks that have waiters. A lock is stuck if it is held for longer than its work should take. " +
			"Months are normal for an elected leader with standbys. " +
			"Metrics have no lock keys, so the link opens the console, which names them.",
	}, []string{"rank", linkLabel},
		column{expr: withLinkText(counts) + " or on () " + noLock},
		column{"held for", seconds, ofLeader(heldSeconds, "rank") + " and " + waiters + " > 0"},
		column{"waiters", whole, counts},
	)
	return withLinkedCells(built, headings[linkLabel], contendedKeysPage)
}

func longestHeld() *dashboard.Panel {
	heldFor := ofLeader(heldSeconds, "rank")
	noLock := named(aggregate("max", "", heldFor), "rank", none)
	built := table(panel{
		id: 5, title: "Longest-held locks", width: 10, height: 10, inConsole: heldKeysPage,
		about: "The locks held longest, and how many acquires wait for each. Leader elections hold locks for months, with a few standbys. " +
			"Many waiters mean that jobs pile up behind one that hangs. The link opens the console, which names the keys and their holders.",
	}, []string{"rank", linkLabel},
		column{"held for", seconds, withLinkText(heldFor+" > 0") + " or on () " + noLock},
		column{"waiters", whole, ofLeader(heldWaiters, "rank") + " and " + heldFor + " > 0"},
	)
	return withLinkedCells(built, headings[linkLabel], heldKeysPage)
}

// withLinkText adds the text of the link to each row of a table.
func withLinkText(expr string) string { return named(expr, linkLabel, "Show in the console") }
