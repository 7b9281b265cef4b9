package access

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/core/wire"
)

// maxManages is the limit for the prefixes of one user in bytes, with one more for each. They must fit
// into the header of a forwarded request.
const maxManages = 8 << 10

// Manages is the set of namespaces whose jobs and locks a user may operate, whatever the role. Each is named by
// its exact prefix. The zero value has none, and equal sets are equal for ==.
type Manages struct {
	lines string // the sorted prefixes, each followed by a line break, which no key contains
}

// NewManages returns the set of the namespaces with these prefixes. Order and duplicates don't matter, so the
// union of sets is that of their concatenated Prefixes. The prefix "" names the namespace of all other keys.
func NewManages(prefixes ...string) (Manages, error) {
	var lines strings.Builder
	for _, prefix := range slices.Compact(slices.Sorted(slices.Values(prefixes))) {
		if err := checkManaged(prefix); err != nil {
			return Manages{}, err
		}
		lines.WriteString(prefix + "\n")
	}
	if lines.Len() > maxManages {
		return Manages{}, fmt.Errorf("too many namespaces: their prefixes have %d bytes, the limit is %d", lines.Len(), maxManages)
	}
	return Manages{lines.String()}, nil
}

// ManagesFor is NewManages for a credential or a grant with this role. It rejects a role that can't see any key.
func ManagesFor(role Role, prefixes []string) (Manages, error) {
	if len(prefixes) > 0 && role < Viewer {
		return Manages{}, fmt.Errorf("the role %s cannot manage namespaces: use the role viewer", role)
	}
	return NewManages(prefixes...)
}

func checkManaged(prefix string) error {
	if prefix != "" && !wire.ValidKey(prefix) {
		return fmt.Errorf("invalid namespace %.80q: use its prefix, up to %d bytes without spaces or line breaks", prefix, wire.MaxKey)
	}
	if strings.Contains(prefix, "*") {
		return fmt.Errorf("invalid namespace %.80q: use its exact prefix, not a pattern", prefix)
	}
	return nil
}

// IsZero reports whether the set is empty.
func (m Manages) IsZero() bool { return m.lines == "" }

// Prefixes returns the sorted prefixes, or nil.
func (m Manages) Prefixes() []string {
	if m.IsZero() {
		return nil
	}
	return strings.Split(strings.TrimSuffix(m.lines, "\n"), "\n")
}

// Has reports whether the set contains the namespace with exactly this prefix.
func (m Manages) Has(prefix string) bool { return slices.Contains(m.Prefixes(), prefix) }

// Unknown returns the entries that are not among the prefixes of these namespaces. They give no rights.
func (m Manages) Unknown(namespaces []string) Manages {
	var unknown Manages
	for _, prefix := range m.Prefixes() {
		if !slices.Contains(namespaces, prefix) {
			unknown.lines += prefix + "\n"
		}
	}
	return unknown
}

// String returns the quoted prefixes, for messages.
func (m Manages) String() string {
	var quoted []string
	for _, prefix := range m.Prefixes() {
		quoted = append(quoted, fmt.Sprintf("%q", prefix))
	}
	return strings.Join(quoted, ", ")
}

// MarshalJSON returns the list of the prefixes.
func (m Manages) MarshalJSON() ([]byte, error) {
	return json.Marshal(append([]string{}, m.Prefixes()...))
}
