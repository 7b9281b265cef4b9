package rollout

import (
	"fmt"

	"github.com/ticketing-io/ticketing/core/config/revision"
)

// Outdates returns what the node has that a bundle with a revision lacks, and what that means. The message continues
// a sentence that starts with the node. Both texts are empty if the bundle lacks nothing, or is for another cluster.
func (n *Node) Outdates(bundle revision.Revision) (message, meaning string) {
	const outdated = "This copy is outdated, and could bring back revoked credentials."
	has := n.CredentialRevision()
	switch {
	case has.IsZero(), has.Cluster != bundle.Cluster:
		return "", ""
	case revision.Follows(has, bundle):
		return fmt.Sprintf("has revision %s, which is newer than this bundle", has), outdated
	case !bundle.Descends(has):
		return fmt.Sprintf("has revision %s, from another copy of this bundle", has),
			"Each copy has changes that the other lacks."
	}
	return "", ""
}
