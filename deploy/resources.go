package deploy

import (
	"bytes"
	"slices"

	"github.com/ticketing-io/ticketing/core/wire"
)

// The limits of a node's container, as they appear in the manifests.
const (
	usualPodLimits      = "limits: {memory: 1Gi}"
	raisedPodLimits     = "limits: {memory: 1536Mi}"
	raisedComposeLimits = "ulimits: {nofile: 65536}" // as in the systemd unit
)

// allowsManyConnections reports whether a node accepts more connections than the server does by default.
func (s *Spec) allowsManyConnections() bool {
	return slices.ContainsFunc(s.Nodes, func(n Node) bool {
		limit, _ := s.chosen(&n)[connectionsSetting].(int64)
		return limit > wire.DefaultConnections
	})
}

// containerLimits returns the limits for the manifest in a file: the raised ones if the nodes allow many connections.
//
// A bundle that already allowed them with lower limits keeps those. Its admin has sized it already, and a pod with a larger memory request
// might not be scheduled.
func (m *maker) containerLimits(file, usual, raised string) string {
	before := &m.before.Cluster
	isSizedByAdmin := before.allowsManyConnections() && before.Target == m.s.Target && !bytes.Contains(m.keep.text(file), []byte(raised))
	if isSizedByAdmin || !m.s.allowsManyConnections() {
		return usual
	}
	return raised
}
