package node

import (
	"errors"
	"fmt"

	"github.com/ticketing-io/ticketing/core/replica"
)

// Outage answers whether this node serves. It returns nil if the node's locks, jobs and queues are
// the true ones, and otherwise the reason. Nothing may show or change them then: they look empty.
//
// Don't use the field Serving for this. It is also false on a single server that drains, which
// still has its locks and accepts releases.
func (st State) Outage() error {
	switch {
	case st.Serving:
		return nil
	case st.Reason != "" && st.Clustered:
		return fmt.Errorf("node %s is out of service: %s", st.ID, st.Reason)
	case st.Reason != "":
		return errors.New("the server is out of service: " + st.Reason)
	case !st.Leads():
		return fmt.Errorf("node %s is not the leader; the leader is %s", st.ID, st.Leader.ID)
	}
	return nil
}

// Leads reports whether requests end at this node, instead of being forwarded. It may not serve.
func (st State) Leads() bool { return !st.Clustered || st.Role == replica.Leader }

// whyOutOfService returns State.Reason and State.ReasonCode of a node with a replica.
func (n *Node) whyOutOfService(st *replica.Status) (string, replica.ReasonCode) {
	// The replica reports that it serves just before the service starts to.
	starting := st.Role == replica.Leader && !n.service.Serves()
	switch err := n.cluster.notReady(st); {
	case errors.Is(err, errStarting):
		return err.Error(), ""
	case err != nil:
		return err.Error(), st.ReasonCode
	case n.Draining() && !n.cluster.single:
		return ErrDraining.Error(), replica.ReasonDraining
	case starting:
		return "elected leader, but not serving yet", ""
	}
	return "", ""
}
