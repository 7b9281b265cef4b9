package corpus

import (
	"cmp"
	"encoding/json"
	"net/http"
	"regexp"
	"slices"
	"strings"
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
var watchedByDefault = []string{
	"slow-pod", "leaked-lock", "full-quota", "failing-job", "hung-job", "recurring-fault", "standbys",
}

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
			hasEnded := (o.isStale(&r) || o.readAt.Sub(r.span(o.readAt).to) > staleAfter) && !o.hasShownHarm(&r)
			isOfItsJob := func(other row) bool { return other.Concern != nil && other.Where == r.Where }
			hasAlert := strings.Contains(r.Summary, "Still happening: The job was")
			isOpen := r.Concern != nil || r.Kind == "job" && r.states(pause) ||
				hasAlert && slices.ContainsFunc(o.rows, isOfItsJob) // an overlap keeps a row beside the finding's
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

// sequelWords has the words with which a row says that a symptom is still happening.
var sequelWords = map[symptom]string{
	timedOut: "timed out", refused: "failed try|rejected", waited: "wait", stoodBy: "wait",
	lost: "without a release|by force", failed: "error|failed", missed: "take place",
}

// hasShownHarm reports whether the clients have lately had a harm that a row shows: at the row's end, or as its sequel.
// Other harm on its keys, such as routine tries, doesn't count. Neither does the wait of a run that has since ended.
func (o *outcome) hasShownHarm(r *row) bool {
	hasKey, end := r.keyMatcher(), r.span(o.readAt).to
	_, sequel, _ := strings.Cut(r.Summary, "Still happening: ")
	present := span{o.readAt.Add(-reportDelay), o.readAt}
	return o.hasHarm(span{present.from.Add(-staleAfter), o.readAt}, func(h harm) bool {
		holders := h.pod.program.stage.ledger.holdersOf
		isOver := h.symptom == stoodBy && !h.overlaps(present) && !slices.Contains(holders(present, h.key), h.pod)
		if !hasKey(h.key) || isOver {
			return false
		}
		words, hasWords := sequelWords[h.symptom]
		return h.to.Sub(end).Abs() <= reportDelay || hasWords && regexp.MustCompile(words).MatchString(sequel)
	})
}

// checkStaysCurrent checks that a problem that has been listed has a current row after each of its harms. A job's
// success ends its row earlier, and so does the end of the server's own fault.
func (o outcome) checkStaysCurrent(t *testing.T, found *truth) {
	var last *row
	// The story's row can have the time of the failover too, so the time alone doesn't tell them apart.
	isOther := func(r *row) bool { return r.Neutral || o.isOfDisturbance(r) && r.explains(&o.added.cause) }
	for _, o.reading = range o.watched {
		about := slices.DeleteFunc(o.rowsAbout(found), isOther)
		if at := slices.IndexFunc(about, func(r *row) bool { return r.Current }); at >= 0 {
			last = about[at]
			continue
		}
		if last == nil {
			continue
		}
		lately := span{o.readAt.Add(reportDelay - staleAfter), o.readAt.Add(-reportDelay)}
		mayEndEarlier := found.ofServer || slices.Contains([]string{"job", "line", "machine"}, last.Kind)
		isHarmed := slices.ContainsFunc(found.harms, func(h harm) bool {
			isRoutine := h.symptom == failed && h.from.After(found.staged.to) // errors have no aftermath
			return h.overlaps(lately) && !isRoutine && !found.ledger.hasRecovered(h, o.readAt)
		})
		if isHarmed && !mayEndEarlier || found.goesOn(o.readAt) {
			t.Errorf("at %s, this goes on, but isn't current: %s", o.readAt.UTC().Format(time.TimeOnly), last.text())
			return
		}
	}
}

// hasRecovered reports whether a harm's victim is a job that has succeeded by some time, in a run after the harm.
func (l *ledger) hasRecovered(h harm, now time.Time) bool {
	return slices.ContainsFunc(l.successes, func(run *call) bool {
		return run.key == h.key && run.pod.program == h.pod.program && span{h.to, now}.contains(run.span)
	})
}
