package httpapi

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"
)

const namedRelease = `{"key": "k", "token": "1", "name": "web-3"}`

// elect changes the leader, which then has led for the given time.
func (w *world) elect(id string, age time.Duration) {
	w.setLeader(id)
	time.Sleep(leaderAge + age)
	synctest.Wait()
}

func (w *world) force(token uint64) {
	w.service.ForceRelease("k", token, func(released bool, err error) {
		if !released {
			w.t.Errorf("not released by force: %v", err)
		}
	})
}

// wantKnown expects a not_current whose known_ms is about the given time.
func (p *pending) wantKnown(known time.Duration) {
	p.t.Helper()
	body := p.want(410, "code=not_current")
	ms, present := body["known_ms"].(float64)
	got := time.Duration(ms) * time.Millisecond
	if !present || got > known+leaderAge || got < known-known/driftShare-time.Millisecond {
		p.t.Fatalf("got %v, want to know %v", body, known)
	}
}

func TestRepeatedReleaseSucceedsAtAnyNodeAndSparesTheNextHolder(t *testing.T) {
	anywhere(t, func(t *testing.T, n *testNode) {
		n.claim(1, longLease).want(200)
		n.post("release", namedRelease).want(200, "released=true")
		n.claim(2, longLease).want(200, "token=2")
		n.nodes["c"].post("release", namedRelease).want(200, "released=true")
		n.release(2)
		if body := n.post("release", `{"key": "k", "token": "2"}`).want(410); body["known_ms"] != nil {
			t.Errorf("a release without a name got %v", body)
		}
	})
}

func TestLockThatEndedOtherwiseIsCertainlyLost(t *testing.T) {
	for name, test := range map[string]struct {
		end   func(*testNode)
		known time.Duration
	}{
		"by force":          {func(n *testNode) { n.force(1) }, 10 * time.Second},
		"expired":           {func(*testNode) { time.Sleep(time.Minute) }, 70 * time.Second},
		"without a name":    {func(n *testNode) { n.release(1) }, 10 * time.Second},
		"by another client": {func(n *testNode) { n.post("release", `{"key": "k", "token": "1", "name": "ops"}`).want(200) }, knownForGood},
		"by force, under a new leader": {func(n *testNode) {
			n.elect("c", 3*time.Second)
			n.force(1)
		}, 3 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			at(t, "b", func(t *testing.T, n *testNode) {
				time.Sleep(10 * time.Second)
				n.claim(1, `"lease": "30s"`).want(200)
				test.end(n)
				n.post("release", namedRelease).wantKnown(test.known)
				n.post("release", namedRelease).wantKnown(test.known)
			})
		})
	}
}

func TestNewLeaderKnowsOnlyItsOwnTimeAndTheCooldown(t *testing.T) {
	at(t, "b", func(t *testing.T, n *testNode) {
		const cooling = `{"key": "k", "token": "2", "name": "web-3", "cooldown": "1m"}`
		time.Sleep(time.Hour)
		n.claim(1, longLease).want(200)
		n.post("release", namedRelease).want(200)
		n.claim(2, longLease).want(200)
		n.post("release", cooling).want(200)
		n.elect("c", time.Second)
		n.post("release", namedRelease).wantKnown(time.Second)
		n.post("release", cooling).want(200, "released=true")
	})
}

func TestNewLeaderFindsAnOutcomeInTheJobsRecord(t *testing.T) {
	for _, outcome := range outcomes {
		at(t, "b", func(t *testing.T, n *testNode) {
			const job = `"job": true, "name": "web-3"`
			report := func(token int) *pending {
				return n.post("release", fmt.Sprintf(`{"key": "k", "token": "%d", "name": "web-3", "outcome": %q, "exit": 3}`, token, outcome))
			}
			n.claim(1, job).want(200)
			report(1).want(200)
			n.claim(2, job).want(200)
			n.force(2)
			n.elect("c", 0)
			report(1).want(200, "released=true")
			report(2).wantKnown(knownForGood)
		})
	}
}

func TestForgottenReleaseIsNotReportedAsCertainlyLost(t *testing.T) {
	at(t, "a", func(t *testing.T, n *testNode) {
		time.Sleep(time.Minute)
		n.claim(1, longLease).want(200)
		n.post("release", namedRelease).want(200)
		time.Sleep(time.Second)
		n.api.releases.note(releaseID{token: 1 + releasesKept}, true)
		time.Sleep(time.Second)
		n.post("release", namedRelease).wantKnown(time.Second)
	})
}
