package support

import (
	"slices"

	"github.com/ticketing-io/ticketing/admin/apitypes"
)

// withheld replaces a problem that may name a key.
var withheld = apitypes.Notice{Message: removed, Hint: "This server is older than 0.3.0, and can't describe its problems without keys."}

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
	unmarked := namesKeysUnmarked(o)
	hide := func(n *apitypes.Notice) {
		switch {
		case n.WithoutKeys != nil:
			*n = *n.WithoutKeys
		case unmarked:
			*n = withheld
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

// namesKeysUnmarked reports whether some problem may name a key without saying so. Version 0.2.0 has no
// Notice.WithoutKeys, and names keys during a deadlock and at a limit.
func namesKeysUnmarked(o *apitypes.Overview) bool {
	namesKeys := len(o.Health.Deadlocks) > 0
	for _, limit := range o.Stats.Limits {
		namesKeys = namesKeys || limit.Rejecting
	}
	marked := slices.ContainsFunc(o.Health.Problems, func(n apitypes.Notice) bool { return n.WithoutKeys != nil })
	return namesKeys && !marked
}
