// Package overlay handles kustomization.yaml, the file in which users customize the generated Kubernetes manifests. Carry creates
// that file from the edits that a user made to the manifests of a bundle without one. Check finds customizations that would
// keep a change in cluster.toml from reaching the pods.
package overlay

// The parts of a bundle that an overlay lists.
const (
	Base       = "kubernetes/base"
	Monitoring = "kubernetes/monitoring"
	Secrets    = "kubernetes/secrets"
)

// LeftMark begins a comment about an edit that Carry couldn't carry over. Check reports it until the user deletes it.
const LeftMark = "# TO MOVE: "
