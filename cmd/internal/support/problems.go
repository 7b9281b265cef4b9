package support

import "github.com/ticketing-io/ticketing/admin/apitypes"

// HideKeysOfProblems replaces each problem that names keys by its form without them. Filter.Apply can't do
// that: it finds keys only in their own fields, not in sentences.
func HideKeysOfProblems(o *apitypes.Overview) {
	if o.Attention != nil { // the items name keys, lines and machines, and have no other form
		o.Attention.Items = o.Attention.Items[:0]
	}
	if o.Team != nil {
		o.Team.Attention = nil
	}

	h := &o.Health
	hide := func(n *apitypes.Notice) {
		if n.WithoutKeys != nil {
			*n = *n.WithoutKeys
		}
	}
	for i := range h.Problems {
		hide(&h.Problems[i])
	}
	for i := range h.Warnings {
		hide(&h.Warnings[i])
	}
	for i := range h.Advisories {
		hide(&h.Advisories[i])
	}
	for i := range h.Deadlocks {
		hide(&h.Deadlocks[i].Notice)
	}
}
