// Package usage finds the clients and the key prefixes that have the most locks or waiters.
package usage

import (
	"cmp"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/admin/apitypes"
)

const (
	// rows is the length of the lists in a Summary.
	rows = 10
	// dominant is the percentage of a prefix's use from which a longer prefix is shown in its place.
	dominant = 90
	// separators end the parts of a key.
	separators = "/:-_."
)

// Tally counts locks or waiters. The zero value is empty.
type Tally struct {
	keys    []string // once for each lock or waiter
	clients map[string]int
}

// Add counts a lock or a waiter. Its client may be empty.
func (t *Tally) Add(key, client string) {
	if t.clients == nil {
		t.clients = map[string]int{}
	}
	t.keys = append(t.keys, key)
	if client != "" {
		t.clients[client]++
	}
}

// Summary returns the result. The count of a prefix includes all keys that start with it, and no prefix
// starts with another.
func (t *Tally) Summary() apitypes.UsageSummary {
	s := apitypes.UsageSummary{Total: len(t.keys), Clients: []apitypes.UsagePart{}, Prefixes: []apitypes.UsagePart{}}
	for name, n := range t.clients {
		s.Clients = rank(s.Clients, apitypes.UsagePart{Name: name, Count: n})
	}
	slices.Sort(t.keys)
	var firsts []string
	for _, key := range t.keys {
		firsts = append(firsts, extend(key, 0))
	}
	slices.Sort(firsts)
	for len(firsts) > 0 {
		prefix := firsts[0]
		s.Prefixes = rank(s.Prefixes, narrow(within(t.keys, prefix), prefix))
		firsts = firsts[len(within(firsts, prefix)):]
	}
	return s
}

// rank inserts a part into a list of the largest ones.
func rank(list []apitypes.UsagePart, p apitypes.UsagePart) []apitypes.UsagePart {
	i, _ := slices.BinarySearchFunc(list, p, func(a, b apitypes.UsagePart) int { return cmp.Or(b.Count-a.Count, strings.Compare(a.Name, b.Name)) })
	list = slices.Insert(list, i, p)
	return list[:min(len(list), rows)]
}

// narrow returns the longest prefix that covers nearly all of a sorted group. An operator who releases it
// spares the neighbors of a leak.
func narrow(group []string, prefix string) apitypes.UsagePart {
	p, middle := apitypes.UsagePart{Name: prefix, Count: len(group)}, group[len(group)/2]
	for p.Name != middle {
		longer := extend(middle, len(p.Name))
		n := len(within(group, longer))
		if 100*n < dominant*len(group) {
			break
		}
		p = apitypes.UsagePart{Name: longer, Count: n}
	}
	return p
}

// extend returns a key up to the end of the part that starts at from: after a separator, or before a number.
func extend(key string, from int) string {
	digit := func(i int) bool { return key[i] >= '0' && key[i] <= '9' }
	for i := from + 1; i < len(key); i++ {
		if i > 1 && strings.IndexByte(separators, key[i-1]) >= 0 || digit(i) && !digit(i-1) {
			return key[:i]
		}
	}
	return key
}

// within returns the sorted keys that start with a prefix.
func within(keys []string, prefix string) []string {
	start, _ := slices.BinarySearch(keys, prefix)
	end := start
	for end < len(keys) && strings.HasPrefix(keys[end], prefix) {
		end++
	}
	return keys[start:end]
}
