package corpus

import (
	"slices"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/race"
)

// sampleSeed chooses the plays of TestASampleFollowsTheLaws.
const sampleSeed = 1

// reported has the disturbances that have shown a fault in these stories.
var reported = map[string]string{
	"leaked-slots": "culprit-restart", "hung-job": "culprit-restart", "slow-dependency": "chance-timeouts",
	"steady": "disk-stall", "standbys": "hand-over", "renamed-key": "long", "wrong-unit": "busy", "slow-pod": "deploy",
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

// TestASampleFollowsTheLaws plays each story with one disturbance. That also checks that it does what it declares.
func TestASampleFollowsTheLaws(t *testing.T) {
	for _, w := range workloads() {
		isTooSlow := len(w.stories) > 1 || race.IsOn()
		if isTooSlow {
			continue
		}
		d := sampledDisturbance(w)
		t.Run(w.name+"/"+d.name, func(t *testing.T) {
			o, v := w.judge(t, d, sampleSeed)
			isUnexpected := func(m mistake) bool { return !m.OfAlert && !slices.Contains(limits[w.name], m.Law) }
			if slices.ContainsFunc(v.shortcomings(), isUnexpected) {
				writeDetails(t.Output(), &o, &v)
				t.Errorf("to play it again: go test -run 'Score/^%s$/%s' -seeds %d -details", w.name, d.name, sampleSeed)
			}
		})
	}
}
