// Package overlay reads the user's kustomization.yaml of a Kubernetes bundle. Carry makes it from the edits of a bundle up to 0.4.0,
// and Check finds what in it keeps a change of cluster.toml from the pods.
package overlay

// The parts of a bundle that an overlay lists.
const (
	Base       = "kubernetes/base"
	Monitoring = "kubernetes/monitoring"
	Secrets    = "kubernetes/secrets"
)

// LeftMark begins a comment about an edit that Carry couldn't carry over. Check reports it until the user deletes it.
const LeftMark = "# TO MOVE: "
