// Package rollout does the work of "ticketing apply", which makes a running cluster match its generated configuration (the
// bundle). It sends new files to the nodes, restarts nodes, and changes the cluster's members.
//
// Prepare queries the nodes and returns a Plan, which Run carries out. Neither keeps any state, and each step first checks
// whether it is still needed. So it is safe to repeat an interrupted rollout, or to run two at once.
package rollout

import (
	"context"
	"slices"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/config/revision"
)

// Bundle is what the cluster should become.
type Bundle struct {
	Dir      string // as the operator named it, for advice
	Revision revision.Revision
	Nodes    []config.Member
	Removed  []string // IDs of former nodes
	// Tokens are the names of the client tokens.
	Tokens     []string
	Namespaces []config.Namespace
	// Unverified is set if the clients' files have no CA. Such clients connect only to the addresses in their file.
	Unverified bool
	// CheckCertificates returns why clients will reject the certificates among some of a node's files, and why they may.
	CheckCertificates func(id string, files []string) (faults, warnings []string)
	// Install returns how to give a node its files without apply, for advice.
	Install func(config.Member) string
	// Replace is Install for a node that has the files of another bundle.
	Replace func(config.Member) string
	// Restart returns how to restart a node on its machine, for advice.
	Restart func(config.Member) string
	// AddNodeFlags are the further flags that "generate add-node" needs, each after a space, for advice.
	AddNodeFlags string
}

// has reports whether a node is part of the bundle.
func (b *Bundle) has(id string) bool {
	return slices.ContainsFunc(b.Nodes, func(n config.Member) bool { return n.ID == id })
}

// Cluster is the admin API of the nodes. A refusal is an *answer.Problem. The methods may be called concurrently.
type Cluster interface {
	// State asks a node of the bundle about itself.
	State(ctx context.Context, id string) (apitypes.Bundle, error)
	// Send gives a node its files. With dryRun, the node only validates them.
	Send(ctx context.Context, id string, dryRun bool) (apitypes.BundlePlan, error)
	// HasForeignCA reports whether a node is known to serve clients with a certificate of a CA that the bundle lacks.
	HasForeignCA(ctx context.Context, id string) bool
	// KeepsIssuer reports whether a node is known to serve clients with a certificate from the same CA as that in the bundle.
	KeepsIssuer(ctx context.Context, id string) bool
	// Restart asks a node to restart. It doesn't wait for that.
	Restart(ctx context.Context, id string) error

	// Members returns the members as the leader sees them.
	Members(ctx context.Context) ([]apitypes.Member, error)
	// Clients returns what the leader knows about its clients. It doesn't fail, and takes a few seconds at most,
	// because it must not keep a token from being revoked.
	Clients(ctx context.Context) Clients
	// TakeTurn returns nil if the cluster can do without a node, and no other node may restart for some seconds.
	TakeTurn(ctx context.Context, id string) error
	// Act requests an action from the leader.
	Act(ctx context.Context, action string, fields map[string]string) error
}

// Problem says why a rollout is refused or can't be completed, and what to do.
type Problem struct {
	Node    string `json:"node,omitempty"`
	Message string `json:"message"`
	Hint    string `json:"hint"`
}

// Error returns the message.
func (p *Problem) Error() string { return p.Message }
