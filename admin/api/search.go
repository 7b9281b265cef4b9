package api

import (
	"cmp"
	"maps"
	"net/http"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/table"
)

// Search is the answer to GET /search.
type Search struct {
	Keys     []pastKeyForm `json:"keys"`
	Matched  int           `json:"matched"`
	Programs []programForm `json:"programs"`
}

type pastKeyForm struct {
	Key  string    `json:"key"`
	Ago  int64     `json:"ago_ms"`
	Job  bool      `json:"job"`
	Last *pastForm `json:"last,omitempty"`
}

type programForm struct {
	Name   string `json:"name"`
	Grants int    `json:"grants"`
}

// search finds keys and programs in the history, and keys among the job records.
func (a *API) search(w http.ResponseWriter, r *http.Request) error {
	q, limit, err := keyQuery(r)
	if err != nil {
		return err
	}
	now := time.Now()
	keys := a.pastKeys(&q, now)
	f := Search{Keys: keys[:min(limit, len(keys))], Matched: len(keys), Programs: []programForm{}}
	for i := range f.Keys {
		if past := a.Memory.History.Past(f.Keys[i].Key); len(past) > 0 {
			f.Keys[i].Last = new(pastOf(&past[0], now))
		}
	}
	for name, grants := range a.Memory.History.Programs(q.Q) {
		f.Programs = append(f.Programs, programForm{name, grants})
	}
	slices.SortFunc(f.Programs, func(a, b programForm) int { return cmp.Or(b.Grants-a.Grants, cmp.Compare(a.Name, b.Name)) })
	f.Programs = f.Programs[:min(limit, len(f.Programs))]
	answer.JSON(w, f)
	return nil
}

// pastKeys returns the matching keys: an exact match, then jobs, then the others, each the last used first.
func (a *API) pastKeys(q *table.Query, now time.Time) []pastKeyForm {
	found := map[string]pastKeyForm{}
	add := func(key string, at int64, job bool) {
		if !q.MatchesKey(key) {
			return
		}
		k := pastKeyForm{Key: key, Ago: ageOf(at, now), Job: job}
		if known, ok := found[key]; ok {
			k.Ago = min(k.Ago, known.Ago)
		}
		found[key] = k
	}
	for _, use := range a.Memory.History.Keys() {
		add(use.Key, use.At, false)
	}
	for _, j := range a.allJobs() {
		add(j.Key, j.Used.Microseconds(), true)
	}
	rank := func(k *pastKeyForm) int { return slices.Index([]bool{k.Key == q.Q, k.Job, true}, true) }
	list := slices.AppendSeq([]pastKeyForm{}, maps.Values(found))
	slices.SortFunc(list, func(a, b pastKeyForm) int {
		return cmp.Or(rank(&a)-rank(&b), cmp.Compare(a.Ago, b.Ago), cmp.Compare(a.Key, b.Key))
	})
	return list
}
