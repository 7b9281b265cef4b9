package diagnosis

import (
	"strings"

	"github.com/ticketing-io/ticketing/admin/apitypes"
)

// The causes in Notice.Name that have no Notice.Kind of the same value. Pagers identify incidents by a name, so never change one.
const (
	causeUnavailable = "unavailable"
	causeGracePeriod = "grace_period"
	causeNode        = "node"
	causeNonvoter    = "nonvoter"
	causeQuorum      = "quorum"
	causeSuperseded  = "superseded"
	causeNetwork     = "network"
	causeDisplaced   = "data_directory"
	causeDataIsBack  = "data_returned"
	causeDiskSpace   = "disk_space"
	causeLimit       = "limit"
	causeNamespaces  = "namespaces_differ"
	causeCredentials = "credentials_differ"
	causeSecret      = "secret_refused"
	causeCertificate = "certificate"
	causeCA          = "ca"
	causeReload      = "reload"
	causeDeadlock    = "deadlock"
	causeReceiver    = "receiver"
	causeCollector   = "collector"
	causeUpdate      = "update"
	causeClock       = "clock"
)

// noticeName returns a value of Notice.Name. The subject can be "", as the ID of a single server is.
func noticeName(cause, subject string) string { return strings.TrimSuffix(cause+"/"+subject, "/") }

// isAboutNodes reports whether a notice says that a node is down, or what follows from that.
func isAboutNodes(n apitypes.Notice) bool {
	return n.HasCause(causeUnavailable, causeGracePeriod, causeNode, causeNonvoter, causeQuorum, causeSuperseded)
}
