package compat

import (
	"encoding/json"
	"slices"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/released"
	"github.com/ticketing-io/ticketing/telemetry/problems"
	"github.com/ticketing-io/ticketing/telemetry/statefile"
)

// savedProblem is a row of the file .problems, without today's types.
type savedProblem struct{ Episode, Coverage object }

// lastSavedProblems returns the last version of each episode that wasn't withdrawn, and the last coverage.
func lastSavedProblems(t *testing.T, dir string) (episodes []object, coverage object) {
	parts, _ := savedRecords[[]savedProblem](t, dir, problems.Name)
	for _, row := range slices.Concat(parts...) {
		if row.Coverage != nil {
			coverage = row.Coverage
			continue
		}
		episodes = slices.DeleteFunc(episodes, func(e object) bool { return e["id"] == row.Episode["id"] })
		if row.Episode["withdrawn"] == nil {
			episodes = append(episodes, row.Episode)
		}
	}
	return episodes, coverage
}

func TestProblemsOpen(t *testing.T) {
	withKeptFile(t, released.V0_9+"-level11", problems.Name, func(t *testing.T, rec released.Recording, dir string) {
		parts, _ := savedRecords[json.RawMessage](t, dir, problems.Name)
		for _, part := range parts {
			check(t, problems.NewStore(problems.MaxEpisodes).Merge(part))
		}
		episodes, coverage := lastSavedProblems(t, dir)
		store := problems.NewStore(problems.MaxEpisodes)
		spec := statefile.Spec{Name: problems.Name, Format: problems.Format, Limit: problems.MaxFile}
		statefile.OpenTable(store, spec, dir, logTo(t)).Close(t.Context())

		opened := reencoded[[]object](t, store.Episodes())
		wantAll(t, opened, episodes)
		causeOfTimeouts := object{"kind": "long_hold", "key": "held-1"}
		if rec.Name == released.V0_10+"-level11" {
			causeOfTimeouts = object{"kind": "outage"} // they began within 30 seconds after one
		}
		wantAll(t, opened, []object{
			{"symptom": "timeout", "pattern": "held-*", "cause": causeOfTimeouts},
			{"symptom": "failed_run", "pattern": "failing", "cause": object{"kind": "exit", "code": 3.0}},
			{"symptom": "revoked", "pattern": "forced", "cause": object{"kind": "admin", "reason": "hangs"}},
			{"symptom": "server", "fact": object{"title": "Job forgotten"}},
		})
		if slices.Contains(released.Since(released.V0_11), rec) {
			wantAll(t, opened, []object{
				{"symptom": "overlap", "pattern": "overlapped", "cause": object{"other_is_itself": true}},
			})
		}
		wantAll(t, []object{reencoded[object](t, store.Coverage())}, []object{coverage})
		for _, e := range store.Episodes() {
			isGrouped := e.Symptom != problems.OfServer // the detectors list their own facts
			if isGrouped && store.Find(e.ID, e.Span) == nil {
				t.Errorf("a link to the episode %s finds no problem", e.ID)
			}
		}
	})
}
