package api

import (
	"cmp"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/table"
	"github.com/ticketing-io/ticketing/core/grouping"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/scope"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/history"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// search finds keys, patterns, programs, clients, jobs and traces.
func (a *searchRoutes) search(w http.ResponseWriter, r *http.Request) error {
	q, limit, err := keyQuery(r)
	if err != nil {
		return err
	}
	q.Within, err = a.permits.listedKeys(r)
	if err != nil {
		return err
	}
	onlyRecent, err := boolParameter(r.URL.Query(), "recent")
	if err != nil {
		return err
	}
	now := time.Now()
	if onlyRecent {
		compute := func() apitypes.Search { return a.searchOf(a.recentKeys(&q, limit, now), limit, now) }
		answer.JSON(w, a.released.get(r.URL.RawQuery, q.Within, compute))
		return nil
	}

	f := searchAnswer{Search: a.searchOf(a.pastKeys(&q, now), limit, now)}
	if q.Within == (scope.Scope{}) {
		f.Programs = a.pastClients(q.Q, limit)
	}
	f.Traces = slices.DeleteFunc(a.findInTrace(q.Q, limit), func(t apitypes.FoundTrace) bool { return !q.Within.Contains(t.Key) })
	wantsResults := strings.TrimSpace(q.Q) != "" && !r.URL.Query().Has("match")
	if wantsResults {
		f.Results, err = a.searchResults(r.Context(), &q, f.Traces)
		if err != nil {
			return err
		}
		f.Results = f.Results[:min(limit, len(f.Results))]
	}
	answer.JSON(w, f)
	return nil
}

// searchAnswer adds what only the console reads.
type searchAnswer struct {
	apitypes.Search
	Results []*searchResult `json:"results,omitzero"`
}

// searchOf returns the first keys, each with its last hold.
func (a *searchRoutes) searchOf(keys []apitypes.PastKey, limit int, now time.Time) apitypes.Search {
	f := apitypes.Search{Keys: keys[:min(limit, len(keys))], Matched: len(keys), Programs: []apitypes.FoundProgram{}}
	for i := range f.Keys {
		if past := a.Memory.History.Past(f.Keys[i].Key); len(past) > 0 {
			f.Keys[i].Last = new(pastOf(&past[0], now))
		}
	}
	return f
}

// pastClients returns the clients whose names contain a text, those with the most grants first.
func (a *searchRoutes) pastClients(text string, limit int) []apitypes.FoundProgram {
	list := []apitypes.FoundProgram{}
	for name, grants := range a.Memory.History.Programs(text) {
		list = append(list, apitypes.FoundProgram{Name: name, Grants: grants})
	}
	slices.SortFunc(list, func(a, b apitypes.FoundProgram) int { return cmp.Or(b.Grants-a.Grants, cmp.Compare(a.Name, b.Name)) })
	return list[:min(limit, len(list))]
}

// recentKeys returns the matching keys whose holds have ended last.
func (a *searchRoutes) recentKeys(q *table.Query, limit int, now time.Time) []apitypes.PastKey {
	list := []apitypes.PastKey{}
	for _, use := range a.Memory.History.RecentKeys(keyFilter(q), limit) {
		k := apitypes.PastKey{Key: use.Key, Ago: ageOf(use.At, now)}
		if job := a.Locks.Job(use.Key); job != nil {
			k.Job = true
			k.Label = job.Description.Label
		}
		list = append(list, k)
	}
	return list
}

func keyFilter(q *table.Query) func(key string) bool {
	return func(key string) bool { return q.MatchesKey(key) && q.Within.Contains(key) }
}

// pastKeys returns the matching keys: an exact match, then jobs, then the others, each the last used first.
func (a *searchRoutes) pastKeys(q *table.Query, now time.Time) []apitypes.PastKey {
	found := map[string]apitypes.PastKey{}
	add := func(key string, at units.Micros, job *lock.Job) {
		isMentioned := job != nil && q.Match != table.Prefix && jobs.Mentions(job, q.Q)
		matches := q.MatchesKey(key) || isMentioned
		if !matches || !q.Within.Contains(key) {
			return
		}
		k := apitypes.PastKey{Key: key, Ago: ageOf(at, now), Job: job != nil}
		if job != nil {
			k.Label = job.Description.Label
		}
		if known, ok := found[key]; ok {
			k.Ago = min(k.Ago, known.Ago)
		}
		found[key] = k
	}
	for _, use := range a.usedKeys(q) {
		add(use.Key, use.At, nil)
	}
	for _, j := range a.Locks.Jobs() {
		add(j.Key, units.MicrosOf(j.Used), j)
	}
	rank := func(k *apitypes.PastKey) int { return slices.Index([]bool{k.Key == q.Q, k.Job, true}, true) }
	list := slices.AppendSeq([]apitypes.PastKey{}, maps.Values(found))
	slices.SortFunc(list, func(a, b apitypes.PastKey) int {
		return cmp.Or(rank(&a)-rank(&b), cmp.Compare(a.Ago, b.Ago), cmp.Compare(a.Key, b.Key))
	})
	return list
}

// usedKeys returns the past uses of the keys that match a query. A key can appear several times.
func (a *searchRoutes) usedKeys(q *table.Query) []history.Use {
	matches := keyFilter(q)
	used := slices.DeleteFunc(a.Memory.History.Keys(), func(use history.Use) bool { return !matches(use.Key) })
	for _, text := range literalsOf(q) {
		used = append(used, a.Memory.History.KeysInJournal(text, matches)...)
	}
	return used
}

// literalsOf returns the texts to look for in the journal. That search heeds case, so it gets a query's likely spellings.
func literalsOf(q *table.Query) []string {
	switch q.Match {
	case table.Glob:
		return []string{grouping.Literal(q.Q)}
	case table.AnyCase:
		text := grouping.Literal(grouping.AsInKey(q.Q))
		return distinct([]string{text, strings.ToLower(text), strings.ToUpper(text)})
	}
	return []string{q.Q}
}

// traceID matches a trace ID, alone or in a traceparent header.
var traceID = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^(?:[0-9a-f]{2}-)?([0-9a-f]{32})(?:-[0-9a-f]{16}-[0-9a-f]{2})?$`)
})

// traceIDIn returns the trace ID that a search text names, or "".
func traceIDIn(text string) string {
	if m := traceID().FindStringSubmatch(strings.ToLower(strings.TrimSpace(text))); m != nil {
		return m[1]
	}
	return ""
}

// findInTrace returns the runs and unusual events of a trace. They are kept much longer than its spans.
func (a *searchRoutes) findInTrace(text string, limit int) (found []apitypes.FoundTrace) {
	id := traceIDIn(text)
	if id == "" {
		return nil
	}
	inMemory := a.history.findTrace(id, "")
	add := func(key string, token uint64) {
		f := apitypes.FoundTrace{ID: id, Key: key, InMemory: inMemory != nil}
		if token != 0 {
			f.Token = decimal(token)
			_, f.Run = a.Runs.Find(key, token)
		}
		if len(found) < limit && !slices.Contains(found, f) {
			found = append(found, f)
		}
	}
	for _, run := range a.Runs.InTrace(id, limit) {
		add(run.Key, run.Token)
	}
	for _, e := range a.Memory.History.InTrace(id, limit) {
		add(e.Key, e.Token)
	}
	if len(found) == 0 && inMemory != nil {
		add(inMemory.Key, 0)
	}
	return found
}
