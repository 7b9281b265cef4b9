package listing

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/ticketing-io/ticketing/telemetry/recent"
)

func groupBy[T any, K comparable](list []T, nameOf func(T) K) map[K][]T {
	groups := map[K][]T{}
	for _, element := range list {
		name := nameOf(element)
		groups[name] = append(groups[name], element)
	}
	return groups
}

func filtered[T any](list []T, isWanted func(T) bool) (wanted []T) {
	for _, element := range list {
		if isWanted(element) {
			wanted = append(wanted, element)
		}
	}
	return wanted
}

func lastOf[T any](list []T) T { return list[len(list)-1] }

// union returns the names of both lists, without empty ones.
func union(names, more []string) []string {
	for _, name := range more {
		if name != "" && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// namesIn returns the different names in a list, the most frequent first.
func namesIn[T any](list []T, nameOf func(T) string) []string {
	counts := map[string]int{}
	for _, e := range list {
		counts[nameOf(e)]++
	}
	return recent.ByCount(counts)
}

// capitalized is only for our own words, never for a name.
func capitalized(text string) string {
	_, size := utf8.DecodeRuneInString(text)
	return strings.ToUpper(text[:size]) + text[size:]
}
