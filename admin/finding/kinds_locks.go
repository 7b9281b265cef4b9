package finding

import (
	"github.com/ticketing-io/ticketing/admin/manual/explain"
	"github.com/ticketing-io/ticketing/telemetry/stuck"
)

// TitleDeadlock is the title of current and past deadlocks.
const TitleDeadlock = "Deadlock"

const releaseLock = "{holder}, then release its lock: `ticketing locks release {grant}`"

var stuckLock = Words{
	Title: "Stuck lock", Label: "stuck", Topic: explain.StuckLock, Advice: stuck.Advice,
	Says: "{holder} has held the lock for {held}, and requests from {victims} have timed out",
}

// The kinds about locks, with their cases. Package stuck decides when a lock alerts.
var (
	Deadlock = add(Kind{
		Name: "deadlock", Group: "deadlock", About: OfCycle, Level: Deadlocked, Notifies: true, Severe: true,
		Words: Words{
			Title: TitleDeadlock, Topic: explain.Deadlock, Prefix: "deadlock: ", Says: "{cycle}",
			Advice: "To end it, stop " + releaseLock,
		},
	})
	Stoppable = Words{
		Advice: "To end it, ask {stoppable} to stop (`ticketing locks stop {stop}`). If that fails, " +
			"end the process of " + releaseLock,
	}

	StuckLock    = add(Kind{Group: "queue", About: OfWaits, Role: Titles, Words: stuckLock})
	AlertingLock = add(Kind{Group: "queue", About: OfWaits, Role: Titles, Notifies: true, Severe: true,
		Words: stuckLock})
	// Blocked never alerts, because an election that polls looks the same.
	Blocked = add(Kind{Group: "queue", About: OfWaits, Role: Titles, Words: Words{
		Title: "Timeouts behind one hold", Label: "timeouts",
	}.Or(stuckLock)})

	Cycle = add(Kind{Group: "queue", About: OfWaits, Notifies: true, Severe: true, Words: Words{
		Title: "Possible deadlock", Label: "possible deadlock", Topic: explain.StuckLock, Says: "{cycle}",
		Advice: Deadlock.Advice,
	}})
	BeyondScope = Words{
		Says:   "{holder} has held the lock for {held}, and is in a cycle of clients that wait for each other's locks",
		Advice: stuck.Advice,
	}

	Reserved = add(Kind{Group: "queue", About: OfWaits, Neutral: true, Words: Words{
		Title: "Reserved lock",
		Says:  "{holder} has reserved the lock for another {left}, which keeps {victims} from acquiring it",
	}})

	LongWait = add(Kind{Group: "queue", About: OfWaits, Role: Joins, Words: Words{
		Title: "Long waits", Label: "{waiters} waiting", Topic: explain.Queue,
		Says: "{waiter} has waited {waited}{why}",
	}})

	HolderWaits = effect("the holder is itself waiting, and at the end of that chain, " +
		"{holder} has held {key} for {held}")
	Unproven = effect("the server can't see whether the same tasks hold and wait, " +
		"so check that these processes hang")
	MayBeStandby = effect("if these clients are standbys, let them wait without a time limit and with a note, " +
		"or use their library's function for elections")
)
