package config

import (
	"slices"

	"github.com/ticketing-io/ticketing/internal/base/legacy"
)

// UnprefixedVariables returns a note for each of legacy.Variables that is set without its twin. Load reports them as
// faults, because a server that ignored them could start without its client tokens, or apart from its cluster.
func UnprefixedVariables(lookup func(string) (string, bool)) (notes []Note) {
	for _, a := range legacy.Variables {
		value, _ := lookup(a.Old)
		twin, _ := lookup(a.New)
		if value == "" || twin != "" {
			continue
		}
		keys := Keys()
		key := keys[slices.IndexFunc(keys, func(k Key) bool { return k.Env == a.New })]
		notes = append(notes, Note{
			Key: key.Name, Source: "environment " + a.Old,
			Text: "this name is not read; rename the variable to " + a.New +
				", or unset it if it is meant for another program",
		})
	}
	return notes
}

// refuseUnprefixed also hides the faults that only follow from the missing values.
func (c *checker) refuseUnprefixed(lookup func(string) (string, bool)) {
	for _, note := range UnprefixedVariables(lookup) {
		c.faults = append(c.faults, note)
		c.invalid[note.Key] = true
	}
}
