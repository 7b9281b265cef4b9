package corpus

import (
	"slices"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/race"
)

// sampleSeed chooses the plays of TestASampleFollowsTheLaws.
const sampleSeed = 1

// reported has the disturbances that have shown a fault in these stories.
var reported = map[string]string{
	"leaked-slots": "culprit-restart", "hung-job": "culprit-restart", "slow-dependency": "chance-timeouts",
	"steady": "disk-stall", "standbys": "hand-over", "wrong-unit": "busy", "slow-pod": "deploy",
}

// limits has the workloads that fall short for a reason that README.md gives, with the shortcomings that they may have.
var limits = map[string][]law{
	"hoarded-shards": {namedCause, trueNumber}, "flapping-leader": {namedCause},
}

// sampledDisturbance depends only on the workload's name, so a new story doesn't change the other plays.
func sampledDisturbance(w workload) disturbance {
	at := slices.IndexFunc(disturbances, func(d disturbance) bool { return d.name == reported[w.name] })
	if at < 0 {
		at = randomFor(sampleSeed, w.name).IntN(len(disturbances))
	}
	return disturbances[at]
}

// isExpensive reports whether a play has hours of busy traffic, which costs as much as dozens of other plays.
func isExpensive(w workload, d disturbance) bool {
	return d.name == "busy" && w.lead+w.length+w.tail > time.Hour
}

// TestASampleFollowsTheLaws plays each story with one disturbance. That also checks that it does what it declares.
// An expensive play runs undisturbed here, and with its disturbance among the slow tests.
func TestASampleFollowsTheLaws(t *testing.T) {
	for _, w := range sampledWorkloads() {
		d := sampledDisturbance(w)
		if isExpensive(w, d) {
			d = undisturbed
		}
		checkLaws(t, w, d)
	}
}

func sampledWorkloads() []workload {
	isTooSlow := func(w workload) bool { return len(w.stories) > 1 || race.IsOn() }
	return slices.DeleteFunc(workloads(), isTooSlow)
}

func checkLaws(t *testing.T, w workload, d disturbance) {
	t.Run(w.name+"/"+d.name, func(t *testing.T) {
		o, v := w.judge(t, d, sampleSeed)
		isUnexpected := func(m mistake) bool { return !m.OfAlert && !slices.Contains(limits[w.name], m.Law) }
		if slices.ContainsFunc(v.shortcomings(), isUnexpected) {
			writeDetails(t.Output(), &o, &v)
			t.Errorf("to play it again: go test -run 'Score/^%s$/%s' -seeds %d -details", w.name, d.name, sampleSeed)
		}
	})
}
