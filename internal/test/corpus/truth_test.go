package corpus

import (
	"slices"
	"time"
)

// symptom is a kind of harm, as a client experiences it.
type symptom string

const (
	timedOut  symptom = "timeouts"
	refused   symptom = "refusals" // a failed try, or a rejected request
	waited    symptom = "long waits"
	lost      symptom = "lost locks"
	ranOut    symptom = "leases that ran out on purpose" // harmless, but a row may count them
	stoodBy   symptom = "long waits on purpose"          // harmless
	overlap   symptom = "overlaps"
	failed    symptom = "errors"
	missed    symptom = "missed work"
	slowCalls symptom = "slow calls"
)

// longWait is the shortest wait that counts as harm.
const longWait = time.Second

type span struct{ from, to time.Time }

func (s span) overlaps(other span) bool { return !s.from.After(other.to) && !other.from.After(s.to) }
func (s span) contains(other span) bool { return !other.from.Before(s.from) && !other.to.After(s.to) }
func (s span) widened(d time.Duration) span {
	return span{s.from.Add(-d), s.to.Add(d)}
}

// call is one request for a lock, or one hold.
type call struct {
	span
	key string
	pod *pod
}

// harm is one occurrence of a symptom. Its pod is the victim.
type harm struct {
	call
	symptom symptom
	by      []*pod // who held the key meanwhile, or worked on the same thing
}

// ledger is what the clients of one story have measured. Nothing in it comes from the server's records.
type ledger struct {
	programs []*program
	requests []call
	holds    map[string][]*call // by key; the end of a current hold is in the future
	harms    []harm

	successes []*call // of the runs with a lock

	roundTrips map[*call]time.Duration // of the holds on a slow network, which the server sees as that much longer
}

// holdersOf returns the pods that held one of some keys at some time of a span.
func (l *ledger) holdersOf(during span, keys ...string) (pods []*pod) {
	for _, key := range keys {
		for _, h := range l.holds[key] {
			if h.overlaps(during) && !slices.Contains(pods, h.pod) {
				pods = append(pods, h.pod)
			}
		}
	}
	return pods
}

// cause is what a row must say to explain a problem.
type cause struct {
	mechanisms []mechanism
	programs   []*program
	pods       []*pod
	keys       []string
	onPage     []*program  // lesser culprits, which the row's page must name
	ruledOut   []mechanism // plausible, but false
	denied     []mechanism // false even beside the true cause
}

// culprits returns the pods to which the cause points.
func (c *cause) culprits() []*pod {
	pods := slices.Clone(c.pods)
	for _, p := range c.programs {
		pods = append(pods, p.pods...)
	}
	return pods
}

// truth is one problem. A story declares its symptom and its cause, and its clients measure the harms.
type truth struct {
	symptom symptom
	cause   cause

	noTrace         bool // the server receives nothing that differs from a healthy day
	ofServer        bool // it affects all keys and programs
	ongoing         bool // it hasn't ended when the list is read
	endsWithRestart bool // it is ongoing only until the culprit is restarted

	story  string
	ledger *ledger
	staged span   // when the fault was active
	harms  []harm // all with the symptom at that time, including any routine ones
}

// span returns the time from the start of the fault to its last effect.
func (t *truth) span() span {
	all := t.staged
	for _, h := range t.harms {
		if h.to.After(all.to) {
			all.to = h.to
		}
	}
	return all
}

// outcome is everything that the scoring knows about a workload.
type outcome struct {
	truths    []*truth  // none if the workload is healthy
	ledgers   []*ledger // also of the healthy stories
	hasChange bool      // somebody changed something, so a neutral row is justified
	added     *truth    // the harm of the disturbance, or nil

	stuckAlerts []string // the keys

	reading // the last one
	earlier []reading
	watched []reading // without pages
}
