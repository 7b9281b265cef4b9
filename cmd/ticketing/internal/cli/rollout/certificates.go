package rollout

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
	}
	return refusals
}
