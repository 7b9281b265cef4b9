package corpus

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"time"
)

var (
	seeds   = flag.String("seeds", "", "score the whole corpus with these seeds, such as 7 or 101-120")
	sampled = flag.Int("sample", 0, "play each workload alone and with only this many disturbances, which the seed chooses")
	details = flag.Bool("details", false, "print each truth, row and mistake")
	save    = flag.String("save", "", "write the verdicts to this file")
	compare = flag.String("compare", "", "compare the verdicts with those that -save has written to this file")
)

func TestMain(m *testing.M) {
	debug.SetGCPercent(400) // the heap is small, so the default would spend much of the time collecting
	runtime.GOMAXPROCS(1)   // only one goroutine has work at a time, and waking other threads for it is slow
	m.Run()
}

// TestScore prints the score of the workloads that -run selects. Without -seeds, it only checks that a blatant
// problem gets from the clients through the server and /problems to a verdict.
func TestScore(t *testing.T) {
	if *seeds == "" {
		w := usual(story{"frozen-holder", frozenHolder}).beside().timed(time.Minute, time.Minute, time.Minute)
		o := w.play(t, undisturbed, 1)
		if v := score(&o); v.Findings[0].Grade != named {
			writeDetails(t.Output(), &o, &v)
			t.Error("no row names the frozen holder")
		}
		return
	}

	verdicts := scoreAll(t, seedsOf(t, *seeds))
	writeReport(os.Stdout, verdicts)
	if *compare != "" {
		writeComparison(os.Stdout, readVerdicts(t, *compare), verdicts)
	}
	if *save != "" {
		encoded, _ := json.Marshal(verdicts) // all fields can be encoded
		if err := os.WriteFile(*save, encoded, 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

func seedsOf(t *testing.T, text string) (list []uint64) {
	if !strings.Contains(text, "-") {
		text += "-" + text
	}
	var first, last uint64
	if _, err := fmt.Sscanf(text, "%d-%d", &first, &last); err != nil || last < first {
		t.Fatal("-seeds must be a number, or a range such as 101-120")
	}
	for seed := first; seed <= last; seed++ {
		list = append(list, seed)
	}
	return list
}

// disturbancesOf returns how to play the workload at some place in the corpus. A sample takes the disturbances in turn.
func disturbancesOf(w workload, place int, seed uint64) []disturbance {
	list := []disturbance{undisturbed}
	if len(w.stories) > 1 {
		return list
	}
	if *sampled == 0 {
		return append(list, disturbances...)
	}
	for i := range min(*sampled, len(disturbances)) {
		list = append(list, disturbances[(place+int(seed)**sampled+i)%len(disturbances)])
	}
	return list
}

func scoreAll(t *testing.T, seeds []uint64) (verdicts []verdict) {
	for place, w := range workloads() {
		t.Run(w.name, func(t *testing.T) {
			for _, seed := range seeds {
				for _, d := range disturbancesOf(w, place, seed) {
					t.Run(d.name, func(t *testing.T) {
						o, v := w.judge(t, d, seed)
						verdicts = append(verdicts, v)
						if *details {
							writeDetails(os.Stdout, &o, &v)
						}
					})
				}
			}
		})
	}
	return verdicts
}

// judge plays a workload and scores it.
func (w workload) judge(t *testing.T, d disturbance, seed uint64) (outcome, verdict) {
	o := w.play(t, d, seed)
	checkTruth(t, &o, seed)
	if len(o.truths) == 0 && len(o.stuckAlerts) > 0 {
		t.Errorf("seed %d: a healthy workload has alerts about the stuck locks %q", seed, o.stuckAlerts)
	}
	v := score(&o)
	v.Workload, v.Disturbance, v.Seed = w.name, d.name, seed
	return o, v
}

func readVerdicts(t *testing.T, file string) (list []verdict) {
	encoded, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(encoded, &list); err != nil {
		t.Fatalf("%s: %v", file, err)
	}
	return list
}

// chanceHarms is how many timeouts and long waits a healthy story may have.
const chanceHarms = 5

// checkTruth checks that each story did what it declares, because a score is worthless otherwise.
func checkTruth(t *testing.T, o *outcome, seed uint64) {
	t.Helper()
	for _, found := range o.truths {
		if objection := o.objection(found); objection != "" {
			t.Errorf("seed %d: %s, but %s", seed, found, objection)
		}
	}
	isServerHealthy := !slices.ContainsFunc(o.truths, func(found *truth) bool { return found.ofServer })
	for _, l := range o.ledgers {
		hasFault := slices.ContainsFunc(o.truths, func(found *truth) bool { return found.ledger == l })
		isHealthy := isServerHealthy && !hasFault
		counts := map[symptom]int{}
		for _, h := range l.harms {
			counts[h.symptom] += oneIf(!o.isDisturbed(h))
		}
		isHarmed := counts[timedOut]+counts[waited] > chanceHarms
		isUnprotected := counts[lost]+counts[overlap]+counts[missed] > 0
		if isHealthy && (isHarmed || isUnprotected) {
			t.Errorf("seed %d: a healthy story has %v", seed, counts)
		}
	}
}

// isDisturbed reports whether a harm may be due to the disturbance.
func (o *outcome) isDisturbed(h harm) bool {
	return o.added != nil && h.overlaps(o.added.span().widened(timeMargin))
}

// objection says how the measurements contradict what a story declares, or returns "".
func (o *outcome) objection(t *truth) string {
	if len(t.harms) == 0 {
		return "nobody was harmed"
	}
	culprits, during := t.cause.culprits(), t.span().widened(time.Minute)
	var byCulprit, otherwise int
	for _, h := range t.harms {
		isCulprit := func(p *pod) bool { return slices.Contains(culprits, p) }
		byCulprit += oneIf(isCulprit(h.pod) || slices.ContainsFunc(h.by, isCulprit))
	}
	for _, h := range t.ledger.harms {
		otherwise += oneIf(h.symptom == t.symptom && !h.overlaps(during) && !o.isDisturbed(h))
	}
	switch {
	case len(culprits) > 0 && 2*byCulprit <= len(t.harms):
		return fmt.Sprintf("the culprit had a part in only %d of the harms", byCulprit)
	case !t.ongoing && otherwise >= 2*len(t.harms):
		return fmt.Sprintf("the symptom also occurred %d times at other times", otherwise)
	}
	return ""
}

func TestTheSeedDecidesEverythingThatTheClientsDo(t *testing.T) {
	w := usual(story{"batch", blockingBatch}).timed(0, time.Minute, 0)
	recordOf := func(seed uint64) (requests []string) {
		o := w.play(t, undisturbed, seed)
		for _, l := range o.ledgers {
			for _, r := range l.requests {
				requests = append(requests, fmt.Sprint(r.from.UnixNano(), r.to.UnixNano(), r.key, r.pod.host))
			}
		}
		return requests
	}
	first := recordOf(1)
	if !slices.Equal(first, recordOf(1)) || slices.Equal(first, recordOf(2)) {
		t.Error("seed 1 must give the same requests each time, and seed 2 others")
	}
}
