// Package facts has what a node tells the other nodes about its own files, so that each of them can report the health
// of all.
package facts

import (
	"github.com/ticketing-io/ticketing/internal/certs"
	"github.com/ticketing-io/ticketing/internal/revision"
)

// Facts travel as JSON in the status that nodes request from each other. Nodes ignore fields that they don't know, and
// releases before 0.3.0 send no facts at all. A value is never changed after it was published.
type Facts struct {
	// Certificates are those in effect, and their CAs.
	Certificates []certs.Term `json:"certificates,omitempty"`
	// Revision is that of the node's bundle, without its ancestors. It is nil if no bundle has installed the files.
	Revision *revision.Revision `json:"revision,omitempty"`
	// Returned says why the node could not start with the settings of its revision.
	Returned string `json:"returned,omitempty"`
	// Unconfirmed says why the node may accept credentials that were revoked.
	Unconfirmed string `json:"unconfirmed,omitempty"`
	// ClusterIDs means that the node can close incidents that have a cluster's ID, which 0.3.0 can't.
	ClusterIDs bool `json:"cluster_ids,omitempty"`
}
