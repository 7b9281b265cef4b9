// Package facts defines what a node tells the other nodes about its configuration files and its disk, so that any node can report
// on the health of the whole cluster.
package facts

import (
	"github.com/ticketing-io/ticketing/core/config/revision"
	"github.com/ticketing-io/ticketing/internal/base/certs"
)

// Label identifies a revision.
type Label struct {
	Number int    `json:"number"`
	ID     string `json:"id"`
}

// Facts travel as JSON in the status that nodes request from each other. Nodes ignore fields that they don't know.
// A value is never changed after it was published.
type Facts struct {
	// Certificates are those in effect, and their CAs.
	Certificates []certs.Term `json:"certificates,omitempty"`
	// Revision is that of the node's bundle, without its ancestors. It is nil if no bundle has installed the files.
	Revision *revision.Revision `json:"revision,omitempty"`
	// Taken is the revision of credentials that the node has taken from another one, or nil. It follows Revision.
	Taken *Label `json:"taken,omitempty"`
	// CatchingUp means that the node knows of newer credentials, and has not yet been able to use them.
	CatchingUp bool `json:"catching_up,omitempty"`
	// Credentials is a hash of the credentials as the bundle delivered them, and Tokens one of the client tokens in
	// effect. A node without a Revision has only Tokens.
	Credentials string `json:"credentials,omitempty"`
	Tokens      string `json:"tokens,omitempty"`
	// Returned says why the node could not start with the settings of its revision.
	Returned string `json:"returned,omitempty"`
	// Unconfirmed says why the node may accept credentials that were revoked.
	Unconfirmed string `json:"unconfirmed,omitempty"`
	// InPod means that the node takes its credentials from a mounted Secret. Revision is then that of the credentials.
	InPod bool `json:"in_pod,omitempty"`
	// Refused says why such a node doesn't use a mounted Secret.
	Refused string `json:"refused,omitempty"`
	// NeedRestart are the settings that the node has reloaded, and that take effect only after a restart.
	NeedRestart []string `json:"need_restart,omitempty"`
	// LowSpaceDir is a directory whose disk is low on space, and LowSpaceMiB is what is free there.
	LowSpaceDir string `json:"low_space_dir,omitempty"`
	LowSpaceMiB int64  `json:"low_space_mib,omitempty"`
	// FailedBuild is an appliance's update that didn't start, so that the previous build runs again.
	FailedBuild string `json:"failed_build,omitempty"`
	// ClockUnsynchronized means that an appliance has been without a time server for longer than a boot takes.
	ClockUnsynchronized bool `json:"clock_unsynchronized,omitempty"`
}

// CredentialRevision returns the revision of the node's credentials. It is zero if that is unknown, also for nil.
func (f *Facts) CredentialRevision() Label {
	switch {
	case f == nil || f.Revision == nil:
		return Label{}
	case f.Taken != nil:
		return *f.Taken
	}
	return Label{f.Revision.Number, f.Revision.ID}
}

// Disagree reports whether two nodes are known to have different credentials. Edits on a machine don't count if both
// nodes have a bundle. Otherwise only client tokens count, because each node can have users of its own.
func Disagree(f, other *Facts) bool {
	if f.Revision == nil || other.Revision == nil {
		return f.Tokens != "" && other.Tokens != "" && f.Tokens != other.Tokens
	}
	sameContent := f.Credentials != "" && f.Credentials == other.Credentials
	if f.InPod && other.InPod { // an edit of one node's file keeps the revision
		return !sameContent
	}
	return !sameContent && f.CredentialRevision().ID != other.CredentialRevision().ID
}
