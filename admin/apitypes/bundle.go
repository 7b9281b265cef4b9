package apitypes

import (
	"encoding/json"

	"github.com/ticketing-io/ticketing/core/config/revision"
)

// MaxBundleRequest is the size of the largest BundleRequest in bytes. It has room for an appliance.iso.
const MaxBundleRequest = 4 << 20

// The values of Bundle.Source.
const (
	BundleInstalled = "installed" // the files beside the configuration file
	BundleReceived  = "received"  // the files of an apply, in the data directory
)

// The values of BundleCredential.Kind.
const (
	ClientCredential = "client token"
	AdminCredential  = "admin credential"
	CACredential     = "CA" // it stands for all certificates that the CA has signed
	// OperatorCredential stands for all certificates that an operator has had so far.
	OperatorCredential = "operator certificate"
)

// Bundle describes the configuration that a node uses.
type Bundle struct {
	Node     string             `json:"node"`               // empty on a single server
	Allowed  bool               `json:"allowed"`            // cluster.allow_apply
	Revision *revision.Revision `json:"revision,omitempty"` // nil for files that no bundle has installed
	Source   string             `json:"source"`
	// TakenRevision is the number of the later revision whose credentials the node has taken from another node, or 0.
	TakenRevision int `json:"taken_revision,omitempty"`
	// Taken is that revision itself, or nil.
	Taken json.RawMessage `json:"taken,omitempty"`
	// Copy is "needed" if the node's newest revision came from a console, "made" once an admin has fetched it here, or
	// "unknown".
	Copy string `json:"copy,omitempty"`
	// NeedRestart are the settings that differ from those with which the node has started.
	NeedRestart []string `json:"need_restart"`
	// Returned says why the node could not start with the settings of Revision, and uses its previous ones.
	Returned string `json:"returned,omitempty"`
	// Unconfirmed says why the node may accept credentials that an apply has revoked.
	Unconfirmed string `json:"unconfirmed,omitempty"`
	// Start is different after each restart.
	Start string `json:"start"`
	// FirstStart is nil unless the node is empty, and waits for earlier locks to expire.
	FirstStart *FirstStart `json:"first_start,omitempty"`
	// Founders is nil unless the node is empty and not in a cluster yet. It then has the raft addresses of the members
	// with which the node would start a cluster, by their IDs. Only a restart changes them.
	Founders map[string]string `json:"founders,omitempty"`
	// LostData means that the node is empty, although it or another founder has served before.
	LostData bool `json:"lost_data,omitempty"`
	// ConsoleFallback means that the console serves the node's own certificate for names that a company's lacks.
	ConsoleFallback bool `json:"console_fallback,omitempty"`
	// UnusedFiles are the bundle's files of tokens and users that the node's settings don't name. No revocation in them
	// takes effect there.
	UnusedFiles []string `json:"unused_files,omitempty"`
}

// FirstStart is the wait of an empty node that may have served before.
type FirstStart struct {
	Reason    string `json:"reason"` // it doesn't change during the wait
	Remaining int64  `json:"remaining_ms"`
}

// BundleRequest is the body of apply-bundle.
type BundleRequest struct {
	Files  map[string][]byte `json:"files"` // by their paths in the bundle's directory nodes/ID
	DryRun bool              `json:"dry_run"`
	Reason string            `json:"reason"`
}

// BundlePlan says what a BundleRequest changes on a node. It contains no secret.
type BundlePlan struct {
	Done     bool            `json:"done"`  // false after a dry run
	Files    []string        `json:"files"` // that change
	Settings []SettingChange `json:"settings"`
	// Added and Revoked compare secrets: a new secret for a name is in both, and a new name for a secret in neither.
	Added   []BundleCredential `json:"added"`
	Revoked []BundleCredential `json:"revoked"`
	Changed []BundleCredential `json:"changed"` // the secret stays, with other rights
	// Kept are the changes that were made on the machine, and stay in effect.
	Kept []string `json:"kept"`
	// NeedRestart are the settings that take effect only after a restart.
	NeedRestart []string `json:"need_restart"`
	// NeedInstall are the files that differ from the installed ones, and that only install.sh can replace.
	NeedInstall []string `json:"need_install"`
	// NeedKey are the certificates that the node doesn't take, because neither it nor the request has their keys.
	NeedKey []string `json:"need_key,omitempty"`
}

// SettingChange is a setting with its old and its new value. A missing value is empty.
type SettingChange struct {
	Key  string `json:"key"`
	From string `json:"from"`
	To   string `json:"to"`
}

// BundleCredential names something that gives access to a node.
type BundleCredential struct {
	Kind string `json:"kind"`
	Name string `json:"name"`
}

// String returns the kind and the name.
func (c BundleCredential) String() string { return c.Kind + " " + c.Name }
