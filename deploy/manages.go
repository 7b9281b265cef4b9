package deploy

import (
	"fmt"
	"slices"
)

// Limits of package admin/access, in bytes. A node rejects a file of credentials beyond them.
const (
	maxManages         = 8 << 10 // of one user's prefixes, with one more for each
	maxCredentialsFile = 256 << 10
)

// managed returns the prefixes of the namespaces that a user manages.
func (a Admin) managed() []string {
	if a.Manages == nil {
		return nil
	}
	return *a.Manages
}

// manages checks that users manage only namespaces of the Spec. A server would only warn about others.
func (c *checker) manages() {
	if c.shared == nil || len(notesAbout(namespaceSetting, c.shared.faults)) > 0 {
		return // the list is incomplete
	}
	var prefixes []string
	for _, n := range c.shared.namespaces {
		prefixes = append(prefixes, n.Prefix)
	}
	for i, user := range c.s.Admins {
		size := 0
		for _, prefix := range slices.Compact(slices.Sorted(slices.Values(user.managed()))) {
			size += len(prefix) + 1
			if !slices.Contains(prefixes, prefix) {
				c.fault(fmt.Sprintf("admin[%d].manages", i),
					"no namespace has the prefix %.80q: use the exact prefix of a [[settings.namespace]], or add one", prefix)
			}
		}
		if size > maxManages {
			c.fault(fmt.Sprintf("admin[%d].manages", i), "too many namespaces: their prefixes have %d bytes, the limit is %d", size, maxManages)
		}
	}
}
