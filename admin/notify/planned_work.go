package notify

import (
	"maps"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/manual/explain"
)

// A restart, an upgrade and an apply degrade the health for a while, and harm nobody. So the notices that they cause are
// held back until they have lasted too long for that. Each node has its own time, because a rolling restart of all takes longer.

const (
	// restartTime is how long a node may be away.
	restartTime = time.Minute
	// rolloutTime is how long nodes may have different files, or wait for a restart.
	rolloutTime = 5 * time.Minute
	// calmTime is how long a notice must be gone before its time starts again. So the times of a crash loop add up.
	calmTime = time.Minute
)

// holdTime returns how long a notice is held back, because planned work may have caused it. It is 0 for all other notices.
func holdTime(n apitypes.Notice) time.Duration {
	hasOtherRules := n.Kind == apitypes.KindUnconfirmed && n.Topic == explain.Rules
	switch {
	case n.Away:
		return restartTime
	case n.Kind == apitypes.KindBehind, n.Kind == apitypes.KindRestartDue, hasOtherRules:
		return rolloutTime
	}
	return 0
}

// noticeAges has the age of each notice that planned work may have caused, by its name. Only the goroutine of Notifier.Run uses it.
type noticeAges map[string]noticeAge

type noticeAge struct {
	views  int // that had the notice
	seenAt time.Time
}

// settle counts one view, and returns its health without the notices that are still held back.
func (ages noticeAges) settle(h apitypes.Health, now time.Time) apitypes.Health {
	maps.DeleteFunc(ages, func(_ string, age noticeAge) bool { return now.Sub(age.seenAt) > calmTime })
	for _, n := range slices.Concat(h.Problems, h.Warnings) {
		isUncounted := holdTime(n) > 0 && !ages[n.Name].seenAt.Equal(now)
		if isUncounted {
			ages[n.Name] = noticeAge{ages[n.Name].views + 1, now}
		}
	}

	isHeld := func(n apitypes.Notice) bool { return time.Duration(ages[n.Name].views)*pollInterval < holdTime(n) }
	settled := h
	settled.Problems = slices.DeleteFunc(slices.Clone(h.Problems), isHeld)
	settled.Warnings = slices.DeleteFunc(slices.Clone(h.Warnings), isHeld)

	areAllNodesHeld := slices.ContainsFunc(h.Problems, isOfNode) && !slices.ContainsFunc(settled.Problems, isOfNode)
	if areAllNodesHeld {
		settled.Problems = slices.DeleteFunc(settled.Problems, isOfQuorum)
	}
	areAllHeld := len(h.Problems) > 0 && len(settled.Problems) == 0
	if areAllHeld {
		settled.State = apitypes.StateHealthy
	}
	return settled
}

func isOfNode(n apitypes.Notice) bool { return n.Node != "" }

// isOfQuorum reports whether a notice says that no further node may fail. That is an effect of the nodes' problems, if they have any.
func isOfQuorum(n apitypes.Notice) bool { return n.Topic == explain.Quorum }
