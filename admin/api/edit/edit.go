// Package edit defines the requests and answers with which the console changes a cluster's clients, users and receivers.
// cmd/ticketing/internal/servecmd/editor carries them out, and has the design note.
package edit

import "context"

// The routes that only nodes use, below /api/v1.
const (
	OfferPath       = "/actions/receive-settings"
	DescriptionPath = "/settings/description"
)

// Editor changes a cluster from one of its nodes. Its errors are *answer.Problem.
type Editor interface {
	// Status asks all nodes for their revisions.
	Status(ctx context.Context) Status
	// Preview lets the nodes validate a change.
	Preview(ctx context.Context, c Change) (Preview, error)
	// Apply makes a change to the revision with the ID base. After an error, nothing has changed.
	Apply(ctx context.Context, c Change, base string, by Author) (Result, error)
	// Finish brings the newest revision to the nodes that lack it.
	Finish(ctx context.Context, by Author) (Result, error)
	// Download returns the newest description and the number of its revision.
	Download(ctx context.Context) (description []byte, revision int, err error)
	// ConfirmDownload records that the download of a revision has arrived, which ends the reminder to copy it.
	ConfirmDownload(ctx context.Context, revision int) error

	// Receive handles a request to OfferPath.
	Receive(ctx context.Context, o Offer) (Receipt, error)
	// Describe handles a request to DescriptionPath.
	Describe(r DescriptionRequest) (Description, error)
}

// Call sends a request of the admin API to another member: a POST, or a GET if body is nil. A refusal is an *answer.Problem.
type Call func(ctx context.Context, node, path string, body, into any) error

// The values of Change.Kind.
const (
	AddClient      = "add-client"
	RotateToken    = "rotate-token"
	FinishRotation = "finish-rotation"
	RemoveClient   = "remove-client"
	AddUser        = "add-user"
	RemoveUser     = "remove-user"
	AddReceiver    = "add-receiver"
	ChangeReceiver = "change-receiver"
	RemoveReceiver = "remove-receiver"
)

// UserPrefix marks the name of a user, as in "ticketing generate rotate-token".
const UserPrefix = "admins/"

// Change is one change of a client, user or receiver. URL and RoutingKey are secrets.
type Change struct {
	Kind string `json:"kind"`
	// Name can also be a user's for RotateToken. UserPrefix tells it from a client of the same name.
	Name string `json:"name"`
	// Namespaces are the prefixes that a client may use, that a user manages, or whose jobs a receiver reports.
	Namespaces []string `json:"namespaces"`
	Role       string   `json:"role"`

	Format     string   `json:"format"`
	URL        string   `json:"url"`
	RoutingKey string   `json:"routing_key"`
	To         []string `json:"to"`
	From       string   `json:"from"`
}

// Author says who makes a change and why, for the other nodes' audit logs.
type Author struct {
	User   string `json:"user"`
	Reason string `json:"reason"`
}

// Problem says what is in the way of a change, and what to do.
type Problem struct {
	Message string `json:"message"`
	Hint    string `json:"hint"`
}

// Status says whether the console can make changes, and what earlier ones have left to do.
type Status struct {
	Enabled     bool     `json:"enabled"`
	Revision    int      `json:"revision"`
	Pending     []string `json:"pending"` // the nodes that aren't known to have Revision
	Unreachable []string `json:"unreachable"`
	NeedsApply  []string `json:"needs_apply,omitempty"` // the pending nodes that Finish can't update
	NeedsCopy   bool     `json:"needs_copy"`
	Forked      bool     `json:"forked"`
	Problem     *Problem `json:"problem,omitempty"`
	// Warnings name the reachable nodes that may still accept revoked tokens. They don't prevent a change.
	Warnings []Problem `json:"warnings,omitempty"`
}

// Preview says what a change would do. It contains no secret.
type Preview struct {
	Base        string   `json:"base"`
	Summary     []string `json:"summary"`
	Warnings    []string `json:"warnings"`
	Unreachable []string `json:"unreachable"`
}

// Result is the outcome of a change that at least one node may have.
type Result struct {
	Revision int      `json:"revision"`
	Pending  []string `json:"pending"`
	Problem  *Problem `json:"problem,omitempty"`
	Secret   *Secret  `json:"secret,omitempty"`
}

// Secret is a new credential.
type Secret struct {
	File string `json:"file"`
	Text string `json:"text"`
}

// Step says what a node does with a description after it has validated it.
type Step string

// The steps.
const (
	Check  Step = "check"  // nothing
	Stage  Step = "stage"  // it stores the description without using it
	Commit Step = "commit" // it puts the description into effect
)

// Offer is a description from the console's node.
type Offer struct {
	Author
	Step        Step   `json:"step"`
	Description []byte `json:"description"`
}

// Receipt is the answer to an Offer.
type Receipt struct {
	// Kept describes the edits on the node that override the description.
	Kept []string `json:"kept,omitempty"`
	// Revision, Added and Revoked are for the node's own audit log.
	Revision       string   `json:"-"`
	Added, Revoked []string `json:"-"`
}

// Saved tells a node that a pull or a download has succeeded.
type Saved struct {
	Revision int `json:"revision"`
}

// DescriptionRequest asks a node for its newest description.
type DescriptionRequest struct {
	// Copied is the number of a revision that an admin has downloaded, or 0.
	Copied int `json:"copied"`
}

// Description is the answer to a DescriptionRequest.
type Description struct {
	Data []byte `json:"description"`
}

// These states say whether an admin still has to save a copy of a revision outside the cluster.
const (
	CopyNeeded  = "needed"  // the revision came from a console
	CopyMade    = "made"    // an admin has pulled or downloaded it
	CopyUnknown = "unknown" // neither
)
