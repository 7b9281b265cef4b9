//go:build e2e

package compat

import (
	"regexp"
	"slices"
)

// announced are the breaks of the latest release's APIs that have an upgrade step in the changelog, as the tests print
// them.
var announced []string

// removedNames match the names of the latest release whose removal the changelog's upgrade steps announce.
var removedNames = []*regexp.Regexp{
	regexp.MustCompile(`^described admin get /overview .* \.upgrade\.can_roll_back `),
	regexp.MustCompile(`^exit 3 acquire k --wait 0s$`), // it needs --lease or --for
}

func isRemovalAnnounced(name string) bool {
	return slices.ContainsFunc(removedNames, func(r *regexp.Regexp) bool { return r.MatchString(name) })
}
