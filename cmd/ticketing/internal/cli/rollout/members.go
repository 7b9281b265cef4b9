package rollout

import (
	"fmt"
	"slices"

	"github.com/ticketing-io/ticketing/admin/apitypes"
)

// members is the cluster as its leader sees it.
type members []apitypes.Member

// find returns the member with an ID, or nil.
func (list members) find(id string) *apitypes.Member {
	i := slices.IndexFunc(list, func(m apitypes.Member) bool { return m.ID == id })
	if i < 0 {
		return nil
	}
	return &list[i]
}

// votes reports whether a node is a voter.
func (list members) votes(id string) bool {
	m := list.find(id)
	return m != nil && m.Votes()
}

// checkHealthy returns an error unless a node is a member that has caught up with the leader.
func (list members) checkHealthy(id string) error {
	m := list.find(id)
	switch {
	case m == nil:
		return fmt.Errorf("node %s is not a member", id)
	case m.Health == apitypes.Healthy:
		return nil
	case m.Reason != "":
		return fmt.Errorf("node %s is not healthy: %s", id, m.Reason)
	}
	return fmt.Errorf("node %s has not caught up with the leader", id)
}

// checkJoined returns an error until all new members have caught up. Promoting only some of them could leave two
// voters, which fail twice as often as one.
func (list members) checkJoined(b *Bundle) error {
	for _, n := range b.Nodes {
		m := list.find(n.ID)
		if m == nil || m.Votes() {
			continue
		}
		if err := list.checkHealthy(n.ID); err != nil {
			return err
		}
	}
	return nil
}

// checkVoters returns an error unless all nodes of the bundle are healthy voters.
func (list members) checkVoters(b *Bundle) error {
	for _, n := range b.Nodes {
		if err := list.checkHealthy(n.ID); err != nil {
			return err
		}
		if !list.votes(n.ID) {
			return fmt.Errorf("node %s has no vote yet", n.ID)
		}
	}
	return nil
}

// counts reports whether a member contributes to the majority now.
func counts(m *apitypes.Member) bool {
	return m.Votes() && m.Health != apitypes.Unreachable && m.Health != apitypes.OutOfService && m.Health != apitypes.Diverged
}

// voters returns the number of voters.
func (list members) voters() (count int) {
	for _, m := range list {
		if m.Votes() {
			count++
		}
	}
	return count
}

// canSpare reports whether the healthy voters other than id are a majority.
func (list members) canSpare(id string) bool {
	healthy := 0
	for _, m := range list {
		if m.ID != id && m.Votes() && m.Health == apitypes.Healthy {
			healthy++
		}
	}
	return 2*healthy > list.voters()
}
