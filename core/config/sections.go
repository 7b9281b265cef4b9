package config

import (
	"fmt"
	"maps"
	"slices"
)

// sectionList describes a list of sections, such as [[namespace]], each of which is a T.
type sectionList[T any] struct {
	key    string
	plural string
	most   int
	// begin prepares the entry with the key at, before its keys are set. It may be nil.
	begin func(entry *T, at string, table map[string]any)
	// set sets one key of an entry.
	set func(entry *T, name string, value any) error
}

// sectionAt returns the key of the section at a position of a list.
func sectionAt(key string, i int) string { return fmt.Sprintf("%s[%d]", key, i) }

// load returns the entries for the tables of the file, and reports their faults.
func (l sectionList[T]) load(c *checker, value any, file string, lines map[string]int) []T {
	list, ok := value.([]any)
	if !ok {
		c.fault(l.key, "must be a list of sections: start each with [[%s]], in double brackets", l.key)
		return nil
	}
	if len(list) > l.most {
		c.fault(l.key, "too many %s: %d; the maximum is %d", l.plural, len(list), l.most)
		return nil
	}

	entries := make([]T, len(list))
	for i, item := range list {
		at := sectionAt(l.key, i)
		c.sources[at] = source{file, lines[at], ofFile}
		table, _ := item.(map[string]any)
		if l.begin != nil {
			l.begin(&entries[i], at, table)
		}
		for _, name := range slices.Sorted(maps.Keys(table)) {
			key := at + "." + name
			c.sources[key] = source{file, lines[key], ofFile}
			if err := l.set(&entries[i], name, table[name]); err != nil {
				c.fault(key, "%v", err)
				c.invalid[key] = true
			}
		}
	}
	return entries
}
