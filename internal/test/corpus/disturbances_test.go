package corpus

import (
	"slices"
	"strings"
	"time"
)

// disturbance is something that happens beside a story. It may add a true row of its own, but must change neither the
// story's cause nor its link.
type disturbance struct {
	name      string
	isCluster bool
	// retime changes the workload before it starts. It may be nil.
	retime func(*workload)
	// play runs on a stage of its own, after the story has been set up. It returns the harm that it will do, or nil.
	// found is nil for a healthy story.
	play func(own, story *stage, found *truth) *truth
}

var undisturbed = disturbance{name: "alone"}

var disturbances = []disturbance{
	{name: "busy", play: addTraffic},
	{name: "deploy", play: deployHarmlessly},
	{name: "long", retime: func(w *workload) { w.length = max(w.length, 45*time.Minute) }},
	{name: "culprit-restart", play: restartCulprit},
	{name: "chance-timeouts", play: addChanceTimeouts, retime: func(w *workload) { w.tail += chanceDelay }},
	{name: "disk-stall", play: stallDisk},
	{name: "planned-restart", play: restartServer},
	{name: "failover", play: failOver, isCluster: true},
	{name: "hand-over", play: handOver, isCluster: true},
}

// addTraffic adds 30 quick locks a second. If the story has a pattern, a third of them are for new keys of that
// pattern, and the story's own pods request half of those.
func addTraffic(own, story *stage, _ *truth) *truth {
	own.pace = 1
	neighbor, ownKeys := own.program(4), own.keyspace(0)
	own.arrivals(30, func() {
		p, key, kind := neighbor.pick(), ownKeys.pick(), own.between(1, 6)
		if last := story.lastRequest(); kind <= 2 && last.keys != nil {
			key = last.sibling(own)
			if kind == 1 && !story.hasOneKindOfWork && last.pod.isAtWork() {
				p = last.pod
			}
		}
		p.hold(key, terms{wait: 5 * time.Second, isExtra: true}, own.typically(20*ms))
	})
	return nil
}

// sample is one of a story's requests, which a disturbance can imitate.
type sample struct {
	call
	terms terms
	keys  *keyspace // nil if the key has no ID
}

func (s *stage) lastRequest() sample {
	s.mu.Lock()
	defer s.mu.Unlock()
	last := s.last
	at := slices.IndexFunc(s.keyspaces, func(k *keyspace) bool { return strings.Contains(last.key, k.prefix) })
	if at >= 0 {
		last.keys = s.keyspaces[at]
	}
	return last
}

// sibling returns a new key of the same pattern, from the random numbers of a stage.
func (r *sample) sibling(s *stage) string {
	namespace, _, _ := strings.Cut(r.key, r.keys.prefix)
	return namespace + r.keys.prefix + r.keys.newID(s)
}

// deployHarmlessly replaces the story's pods a few minutes before its fault. The new ones behave like the old ones.
func deployHarmlessly(own, story *stage, found *truth) *truth {
	own.noteChange()
	for _, p := range story.ledger.programs {
		own.at(story.begin.Add(-own.about(3*time.Minute)), p.redeploy)
	}
	if found != nil {
		own.at(story.begin.Add(time.Minute), func() {
			if !story.hasNewVersion() {
				found.cause.denied = append(found.cause.denied, rolloutBlamed)
			}
		})
	}
	return nil
}

// restartCulprit kills the culprit's processes just before the fault would end, so their locks expire. In a story
// without a culprit, it kills those of the first program.
func restartCulprit(own, story *stage, found *truth) *truth {
	at := story.finish.Add(-100 * ms)
	own.noteChange()
	own.at(at, func() {
		pods := story.ledger.programs[0].current()
		if found != nil && len(found.cause.culprits()) > 0 {
			pods = found.cause.culprits()
		}
		for _, p := range pods {
			p.restart()
		}
	})
	if found != nil && found.endsWithRestart {
		found.ongoing = false
	}
	return &truth{
		symptom: lost, cause: cause{mechanisms: []mechanism{killed}},
		ledger: &story.ledger, staged: span{at, at.Add(defaultLease)},
	}
}

// chanceDelay is how long after the end of a fault the chance timeouts come.
const chanceDelay = 4 * time.Minute

// addChanceTimeouts lets one slow hold cause four timeouts. They are on the story's key or pattern, unless the story
// has no ordinary requests.
func addChanceTimeouts(own, story *stage, _ *truth) *truth {
	const wait, work = 2 * time.Second, 4 * time.Second
	at := story.finish.Add(own.about(chanceDelay))
	added := &truth{symptom: timedOut, ledger: &story.ledger, staged: span{at, at.Add(work)}}
	added.cause.mechanisms = []mechanism{oneLongHold}
	own.at(at, func() {
		last := story.lastRequest()
		isOrdinary := last.terms.wait > 0 && last.terms.wait != forever && last.terms.options.Slots <= 1
		if !isOrdinary || !last.pod.isAtWork() {
			last = sample{call: call{pod: own.program(2).pick(), key: own.key()}}
			added.ledger = &own.ledger
		}
		if last.keys != nil {
			last.key = last.sibling(own)
		}
		added.cause.pods = []*pod{last.pod}
		for i := range 4 {
			own.at(at.Add(time.Duration(i+1)*400*ms), func() {
				last.pod.program.pick().hold(last.key, terms{wait: wait, isExtra: true}, 50*ms)
			})
		}
		last.pod.hold(last.key, terms{wait: wait, isExtra: true}, work)
	})
	return added
}

// serverFault lets something happen to the server for about some time, in the first three minutes of a story's fault.
func serverFault(own *stage, length time.Duration, how mechanism, happen func(time.Duration)) *truth {
	latest := min(170*time.Second, own.finish.Sub(own.begin))
	at := own.begin.Add(20*time.Second + time.Duration(own.float()*float64(latest-20*time.Second)))
	length = own.about(length)
	own.at(at, func() { happen(length) })
	return &truth{
		symptom: waited, ofServer: true, ledger: &own.ledger, staged: span{at, at.Add(length)},
		cause: cause{mechanisms: []mechanism{how}, ruledOut: []mechanism{longerHolds, moreRequests}},
	}
}

// stallDisk makes syncs take 0.6 seconds for a moment.
func stallDisk(own, _ *stage, _ *truth) *truth {
	return serverFault(own, 4*time.Second, slowDisk, func(length time.Duration) {
		own.server.stallTime.Store(int64(600 * ms))
		own.sleep(length)
		own.server.stallTime.Store(0)
	})
}

func restartServer(own, _ *stage, _ *truth) *truth {
	own.noteChange()
	added := serverFault(own, 2*time.Second, outage, own.server.restart)
	added.cause.denied = []mechanism{unplanned}
	return added
}

func failOver(own, _ *stage, _ *truth) *truth {
	return changeLeader(own, 3*time.Second, own.server.failOver)
}

// handOver stops the leader of a cluster on purpose, as a rolling restart does.
func handOver(own, _ *stage, _ *truth) *truth {
	own.noteChange()
	added := changeLeader(own, 200*ms, own.server.handOver)
	added.cause.denied = []mechanism{unplanned}
	return added
}

// changeLeader starts the follower only shortly before it is needed, because copying costs CPU time.
func changeLeader(own *stage, pause time.Duration, change func(time.Duration)) *truth {
	added := serverFault(own, pause, outage, change)
	own.at(added.staged.from.Add(-20*time.Second), own.server.successor.watch)
	return added
}
