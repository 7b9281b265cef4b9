package rollout

import "slices"

// consoleCertificate is the path of the console's certificate in a node's directory.
const consoleCertificate = "tls/admin.pem"

// checkCertificates refuses new certificates that clients would reject. It ignores those that a node already uses, so that they can't
// block a revocation.
func (r *Rollout) checkCertificates(p *Plan) (refusals []Problem) {
	hint := "New connections would fail. Correct the file, and run: ticketing generate render " + r.Bundle.Dir + " --apply"
	for _, n := range p.Nodes {
		faults, warnings := r.Bundle.CheckCertificates(n.ID, n.Changes.Files)
		p.Warnings = append(p.Warnings, warnings...)
		for _, fault := range faults {
			refusals = append(refusals, Problem{Node: n.ID, Message: fault, Hint: hint})
		}

		fault := r.Bundle.NeedsFallback[n.ID]
		isNew := slices.Contains(n.Changes.Files, consoleCertificate)
		if fault != "" && isNew && !n.State.ConsoleFallback {
			upgrade := "Or upgrade node " + n.ID + " to version 0.9.0 or later, which needs only the certificate's DNS names."
			refusals = append(refusals, Problem{Node: n.ID, Message: fault, Hint: hint + "\n" + upgrade})
		}
	}
	return refusals
}
