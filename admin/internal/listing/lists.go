package listing

import "github.com/ticketing-io/ticketing/telemetry/problems"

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

// namesIn returns the different names in a list, the most frequent first.
func namesIn[T any](list []T, nameOf func(T) string) []string {
	counts := map[string]int{}
	for _, e := range list {
		counts[nameOf(e)]++
	}
	return problems.ByCount(counts)
}
