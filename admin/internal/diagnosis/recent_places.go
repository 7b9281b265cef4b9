package diagnosis

import (
	"cmp"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/admin/history"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/grouping"
	"github.com/ticketing-io/ticketing/internal/recent"
	"github.com/ticketing-io/ticketing/internal/requests"
)

const (
	// maxPlaces is in how many places one kind of problem gets a fact of its own. One more has the rest.
	maxPlaces = 10
	// manyPatterns is from how many patterns on a program's events share a place.
	manyPatterns = 3
	// maxNamedKeys is how many keys a sentence names before it uses their pattern.
	maxNamedKeys = 3
	// maxFactNames limits the keys and the programs by which a fact can be found.
	maxFactNames = 20

	// elsewhere is the place of the problems beyond maxPlaces. No key contains a space.
	elsewhere = "other keys"
)

// byPlace groups a list that has the newest first. The places with the newest problems keep their names.
func byPlace[T any](list []T, placeOf func(T) string) iter.Seq2[string, []T] {
	groups := map[string][]T{}
	for _, element := range list {
		place := placeOf(element)
		if groups[place] == nil && len(groups) >= maxPlaces {
			place = elsewhere
		}
		groups[place] = append(groups[place], element)
	}
	return maps.All(groups)
}

// bySharedPattern groups events by their patterns. If a program has events for many patterns that share a word, as keys
// with names do, those count as one place.
func (v *review) bySharedPattern(list []*history.Event) iter.Seq2[string, []*history.Event] {
	byProgram := map[string][]*history.Event{}
	for _, e := range list {
		byProgram[programOf(e)] = append(byProgram[programOf(e)], e)
	}
	shared := map[string]string{}
	for program, own := range byProgram {
		if patterns := namesIn(own, v.patternOf); len(patterns) >= manyPatterns {
			shared[program] = grouping.Common(patterns)
		}
	}
	return byPlace(list, func(e *history.Event) string { return cmp.Or(shared[programOf(e)], v.patternOf(e)) })
}

// patternsByProgram returns the patterns under which each program's requests are counted, the narrowest first.
func patternsByProgram(report *requests.Report) map[string][]string {
	patterns := map[string][]string{}
	for i := range report.Rows {
		row := &report.Rows[i]
		patterns[row.Program] = append(patterns[row.Program], row.Pattern)
	}
	for _, list := range patterns {
		slices.SortFunc(list, func(x, y string) int {
			return cmp.Or(strings.Count(x, "**")-strings.Count(y, "**"), len(y)-len(x), cmp.Compare(x, y))
		})
	}
	return patterns
}

// patternOf returns the pattern of an event's key, as the request counts show it.
func (v *review) patternOf(e *history.Event) string { return v.patternFor(programOf(e), e.Key) }

func (v *review) patternFor(program, key string) string {
	for _, pattern := range v.patterns[program] {
		if grouping.Match(pattern, key) {
			return pattern
		}
	}
	return v.plainPattern(key)
}

// plainPattern returns a key's pattern without any learned wildcards.
func (v *review) plainPattern(key string) string { return grouping.Pattern(key, v.namespaceOf(key)) }

func (v *review) namespaceOf(key string) (namespace string) {
	for _, prefix := range v.past.Namespaces {
		if strings.HasPrefix(key, prefix) {
			namespace = max(namespace, prefix)
		}
	}
	return namespace
}

func programOf(e *history.Event) string { return grouping.Program(clientOf(e)) }

func clientOf(e *history.Event) string {
	return grouping.Client(lock.Holder{Name: e.Client, Addr: e.Address})
}

func keyOf(e *history.Event) string { return e.Key }

// namesIn returns the different names in a list, the most frequent first.
func namesIn[T any](list []T, nameOf func(T) string) []string {
	counts := map[string]int{}
	for _, e := range list {
		counts[nameOf(e)]++
	}
	return recent.ByCount(counts)
}

func clientsOf(list []*history.Event) string { return recent.List(namesIn(list, clientOf)) }

// factAt returns a fact about the events in one place. It names the key or the client if there is only one.
func factAt(kind, place string, list []*history.Event) recent.Fact {
	f := factOf(kind, list)
	keys, clients, programs := namesIn(list, keyOf), namesIn(list, clientOf), namesIn(list, programOf)
	f.Place, f.Where, f.Who = place, place, firstOf(programs)
	if len(keys) == 1 {
		f.Where = keys[0]
	}
	if len(clients) == 1 {
		f.Who = clients[0]
	}
	f.Keys = slices.Clone(keys[:min(len(keys), maxFactNames)])
	if len(keys) > maxFactNames {
		f.Keys = append(f.Keys, place)
	}
	f.Programs = programs[:min(len(programs), maxFactNames)]
	return f
}

// keysOf names a fact's keys in a sentence.
func keysOf(f *recent.Fact) string {
	if len(f.Keys) > maxNamedKeys {
		return f.Place
	}
	return recent.List(f.Keys)
}

// firstOf returns the first name, and counts the others.
func firstOf(names []string) string {
	if len(names) == 1 {
		return names[0]
	}
	return fmt.Sprintf("%s and %d more", names[0], len(names)-1)
}
