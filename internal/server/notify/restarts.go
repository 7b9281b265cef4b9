package notify

import (
	"maps"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/admin/api"
	"github.com/ticketing-io/ticketing/internal/manual/explain"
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

// excuse is the planned work that may have caused a notice. The zero value is none.
type excuse struct {
	what  string // a node, or a kind of notice
	limit time.Duration
}

func excuseOf(n api.Notice) excuse {
	hasOtherRules := n.Kind == api.KindUnconfirmed && n.Topic == explain.Rules
	switch {
	case n.Away:
		return excuse{n.Node, restartTime}
	case n.Kind == api.KindBehind, n.Kind == api.KindRestartDue, hasOtherRules:
		return excuse{n.Kind, rolloutTime}
	}
	return excuse{}
}

// excuses has the time that each current excuse has used. Only the goroutine of Notifier.Run uses it.
type excuses map[excuse]excuseUse

type excuseUse struct {
	views  int // with its notice
	seenAt time.Time
}

// settle counts one view, and returns its health without the notices that are still excused.
func (e excuses) settle(h api.Health, now time.Time) api.Health {
	maps.DeleteFunc(e, func(_ excuse, use excuseUse) bool { return now.Sub(use.seenAt) > calmTime })
	for _, n := range slices.Concat(h.Problems, h.Warnings) {
		x := excuseOf(n)
		isUncounted := x != excuse{} && !e[x].seenAt.Equal(now)
		if isUncounted {
			e[x] = excuseUse{e[x].views + 1, now}
		}
	}

	isExcused := func(n api.Notice) bool {
		x := excuseOf(n)
		return time.Duration(e[x].views)*pollInterval < x.limit
	}
	settled := h
	settled.Problems = slices.DeleteFunc(slices.Clone(h.Problems), isExcused)
	settled.Warnings = slices.DeleteFunc(slices.Clone(h.Warnings), isExcused)

	areAllNodesExcused := slices.ContainsFunc(h.Problems, isOfNode) && !slices.ContainsFunc(settled.Problems, isOfNode)
	if areAllNodesExcused {
		settled.Problems = slices.DeleteFunc(settled.Problems, isOfQuorum)
	}
	areAllExcused := len(h.Problems) > 0 && len(settled.Problems) == 0
	if areAllExcused {
		settled.State = api.StateHealthy
	}
	return settled
}

func isOfNode(n api.Notice) bool { return n.Node != "" }

// isOfQuorum reports whether a notice says that no further node may fail. That is an effect of the nodes' problems, if they have any.
func isOfQuorum(n api.Notice) bool { return n.Topic == explain.Quorum }
