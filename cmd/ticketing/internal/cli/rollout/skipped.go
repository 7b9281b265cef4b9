package rollout

import (
	"context"
	"slices"

	"github.com/ticketing-io/ticketing/admin/apitypes"
)

// ServerCertificate is the file with the certificate that clients verify.
const ServerCertificate = "tls/server.pem"

// skippedSteps returns a refusal for each secret that would be replaced without a time in which the old and the new
// one are valid. If only some members lack the new one, they have missed a step, and the bundle lets them catch up.
//
// The nodes themselves refuse a skipped step of the cluster CA.
func (r *Rollout) skippedSteps(ctx context.Context, p *Plan) (refusals []Problem) {
	nodes := p.validated()
	if len(nodes) == 0 {
		return nil
	}
	override := "To accept that, give them their new files now, and run: ticketing apply " + r.Bundle.Dir + " --skip-steps"

	for _, c := range nodes[0].Changes.Revoked {
		knowsNewToken := func(n Node) bool { return !n.replacesToken(c) }
		if !slices.ContainsFunc(nodes, knowsNewToken) {
			refusals = append(refusals, Problem{
				Message: "the nodes never received the new token of " + c.Name +
					": a step of rotate-token was skipped, or the client was removed and added again",
				Hint: "The nodes would reject these clients until the clients have the new token.\n" + override,
			})
		}
	}

	keepsCA := func(n Node) bool {
		return !slices.Contains(n.Changes.Files, ServerCertificate) || !r.Cluster.HasForeignCA(ctx, n.ID)
	}
	if !slices.ContainsFunc(nodes, keepsCA) {
		refusals = append(refusals, Problem{
			Message: "a step of rotate-ca was skipped: the nodes still use a service CA that the bundle no longer has",
			Hint:    "Clients could not connect until they have the new CA.\n" + override,
		})
	}
	return refusals
}

// replacesToken reports whether a client gets another token, and loses its old one at the same time.
func (n *Node) replacesToken(c apitypes.BundleCredential) bool {
	return c.Kind == apitypes.ClientCredential && slices.Contains(n.Changes.Revoked, c) && slices.Contains(n.Changes.Added, c)
}
