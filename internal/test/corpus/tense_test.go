package corpus

import (
	"cmp"
	"encoding/json"
	"net/http"
	"slices"
	"testing"
	"time"
)

const (
	// watchPause is how often TestARowIsCurrentExactlyWhileItsHarmGoesOn reads the list.
	watchPause = 20 * time.Second
	// reportDelay is how long the server may need to learn of a harm, or of its end.
	reportDelay = 10 * time.Second
)

// watchedByDefault has the workloads that are watched without -seeds, because each reading costs a judgment.
var watchedByDefault = []string{"slow-pod", "leaked-lock", "full-quota", "failing-job", "recurring-fault", "standbys"}

// With -seeds, this plays the whole corpus.
func TestARowIsCurrentExactlyWhileItsHarmGoesOn(t *testing.T) {
	failover := disturbances[slices.IndexFunc(disturbances, func(d disturbance) bool { return d.name == "failover" })]
	for _, w := range sampledWorkloads() {
		if *seeds == "" && !slices.Contains(watchedByDefault, w.name) {
			continue
		}
		w.isWatched = true
		for _, d := range []disturbance{undisturbed, failover} {
			t.Run(w.name+"/"+d.name, func(t *testing.T) {
				for _, seed := range seedsOf(t, cmp.Or(*seeds, "1")) {
					o := w.play(t, d, seed)
					o.checkEnds(t)
					for _, found := range o.truths {
						o.checkStaysCurrent(t, found)
					}
				}
			})
		}
	}
}

// watch reads the list from one time until the end, but for at most an hour.
func (w *world) watch(from time.Time, into *[]reading) {
	w.at(from, func() {
		for time.Since(from) < time.Hour {
			_, answer := w.server.ask("reader", http.MethodGet, "/problems", "")
			var list struct{ Rows []row }
			if err := json.Unmarshal(answer, &list); err != nil {
				w.t.Error(err)
			}
			*into = append(*into, reading{readAt: time.Now(), rows: list.Rows})
			w.sleep(watchPause)
		}
	})
}

// checkEnds checks that only an open finding keeps a row current after its harm, and that healthy stories never alert.
func (o outcome) checkEnds(t *testing.T) {
	if len(o.truths) == 0 && len(o.stuckAlerts) > 0 {
		t.Errorf("healthy stories have alerts about %q", o.stuckAlerts)
	}
	for _, o.reading = range o.watched {
		for _, r := range o.rows {
			hasKey, lately := r.keyMatcher(), span{o.readAt.Add(-staleAfter - reportDelay), o.readAt}
			isHarmed := o.hasHarm(lately, func(h harm) bool { return hasKey(h.key) }) // also by a lesser symptom
			hasEnded := !isHarmed && (o.isStale(&r) || o.readAt.Sub(r.span(o.readAt).to) > staleAfter)
			isOpen := r.Concern != nil || r.Kind == "job" && r.states(pause)
			if r.Current && !r.Neutral && hasEnded && !isOpen {
				t.Errorf("at %s, this is still current: %s", o.readAt.UTC().Format(time.TimeOnly), r.text())
				return
			}
			if len(o.truths) == 0 && r.Concern != nil && r.Concern.Severe {
				t.Errorf("healthy stories have the alert %s", r.text())
				return
			}
		}
	}
}

// checkStaysCurrent checks that a problem that has been listed has a current row after each of its harms. A job's
// success ends its row earlier, and so does the end of the server's own fault.
func (o outcome) checkStaysCurrent(t *testing.T, found *truth) {
	var last *row
	for _, o.reading = range o.watched {
		about := slices.DeleteFunc(o.rowsAbout(found), func(r *row) bool { return r.Neutral || o.isOfDisturbance(r) })
		if at := slices.IndexFunc(about, func(r *row) bool { return r.Current }); at >= 0 {
			last = about[at]
			continue
		}
		if last == nil {
			continue
		}
		lately := span{o.readAt.Add(reportDelay - staleAfter), o.readAt.Add(-reportDelay)}
		mayEndEarlier := found.ofServer || slices.Contains([]string{"job", "line", "machine"}, last.Kind)
		isHarmed := slices.ContainsFunc(found.harms, func(h harm) bool { return h.overlaps(lately) })
		if isHarmed && !mayEndEarlier || found.goesOn(o.readAt) {
			t.Errorf("at %s, this goes on, but isn't current: %s", o.readAt.UTC().Format(time.TimeOnly), last.text())
			return
		}
	}
}
