package corpus

import (
	"encoding/json"
	"hash/fnv"
	"math"
	"math/rand/v2"
	"net/http"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// story starts some programs, and returns what will go wrong with them. A healthy story returns nil.
type story struct {
	name string
	play func(*stage) *truth
}

// workload is some stories on one server. They are healthy for the time lead, have their faults for the time length,
// and the list of problems is read after the time tail.
type workload struct {
	name               string
	stories            []story
	background         []story // healthy traffic that the stories don't depend on
	lead, length, tail time.Duration
	stagger            time.Duration // between the faults of two stories
	isWatched          bool          // the list is also read all the time
}

// world is a workload that is being played.
type world struct {
	t              *testing.T
	server         *server
	names          *names
	ended          chan struct{}
	running        sync.WaitGroup
	claims, nudges atomic.Uint64
}

// stage is the part of a world that belongs to one story.
type stage struct {
	*world
	start, begin, finish time.Time // of the world, and of the story's fault
	pace                 float64   // multiplies all rates
	// hasOneKindOfWork means that the story would be another one if its pods also held its keys in the ordinary way.
	hasOneKindOfWork bool

	mu        sync.Mutex
	random    *rand.Rand
	ledger    ledger
	working   map[string][]*call // by subject
	hasChange bool
	keyspaces []*keyspace
	last      sample // the story's last request
}

// firstDay is a Monday. Each seed starts at another time of that week.
var firstDay = time.Date(2027, time.January, 4, 0, 0, 0, 0, time.UTC)

func randomFor(seed uint64, name string) *rand.Rand {
	hash := fnv.New64a()
	hash.Write([]byte(name))
	return rand.New(rand.NewPCG(seed, hash.Sum64()))
}

// play runs the workload in fake time.
func (w workload) play(t *testing.T, d disturbance, seed uint64) (o outcome) {
	if d.retime != nil {
		d.retime(&w)
	}
	synctest.Test(t, func(t *testing.T) {
		random := randomFor(seed, w.name)
		time.Sleep(time.Until(firstDay) + time.Duration(random.Int64N(int64(7*24*time.Hour))))
		played := &world{t: t, server: startServer(t, d.isCluster), names: newNames(random), ended: make(chan struct{})}
		t.Cleanup(played.end)
		begin := time.Now().Add(w.lead)
		stages, end := w.setUp(played, d, random, &o)
		played.noteStuckAlerts(&o.stuckAlerts)
		if w.isWatched {
			played.watch(begin, &o.watched)
		}

		for _, at := range w.readingTimes(begin) {
			time.Sleep(time.Until(at))
			synctest.Wait()
			o.earlier = append(o.earlier, played.read(begin))
		}
		time.Sleep(time.Until(end))
		synctest.Wait()
		o.reading = played.read(begin)
		for _, earlier := range o.earlier {
			for i := range earlier.rows {
				earlier.rows[i].lastPage = played.open(&earlier.rows[i])
			}
		}
		played.end()
		o.collect(stages)
	})
	return o
}

// setUp starts the stories and the disturbance, and adds their truths to an outcome. end is when to read the list.
func (w workload) setUp(played *world, d disturbance, random *rand.Rand, o *outcome) (stages []*stage, end time.Time) {
	newStage := func(delay time.Duration) *stage {
		s := &stage{world: played, start: time.Now(), begin: time.Now().Add(w.lead + delay)}
		s.finish = s.begin.Add(w.length)
		s.random = rand.New(rand.NewPCG(random.Uint64(), 0))
		s.pace = 0.8 + 0.45*s.random.Float64()
		s.ledger.holds, s.working = map[string][]*call{}, map[string][]*call{}
		s.ledger.roundTrips = map[*call]time.Duration{}
		stages = append(stages, s)
		return s
	}
	var last *stage
	var found *truth
	for i, one := range slices.Concat(w.background, w.stories) {
		last = newStage(time.Duration(max(0, i-len(w.background))) * w.stagger)
		found = one.play(last)
		if found != nil {
			found.story, found.ledger, found.staged = one.name, &last.ledger, span{last.begin, last.finish}
			o.truths = append(o.truths, found)
		}
	}
	end = last.finish.Add(w.tail)
	if d.play == nil {
		return stages, end
	}

	own := newStage(0)
	end = slices.MaxFunc([]time.Time{end, own.finish}, time.Time.Compare)
	o.added = d.play(own, last, found)
	if o.added != nil {
		o.added.story = d.name
	}
	return stages, end
}

// collect adds what the clients have measured.
func (o *outcome) collect(stages []*stage) {
	for _, s := range stages {
		o.ledgers = append(o.ledgers, &s.ledger)
		o.hasChange = o.hasChange || s.hasChange
	}
	for _, found := range o.truths {
		if found.ongoing {
			found.staged.to = o.readAt
		}
		found.collectHarms()
	}
	if o.added != nil && !o.added.ofServer {
		o.added.collectHarms()
	}
}

// aftermath is how long the last holds of a fault can go on doing harm.
const aftermath = 15 * time.Second

func (t *truth) collectHarms() {
	during := span{t.staged.from, t.staged.to.Add(aftermath)}
	for _, h := range t.ledger.harms {
		if h.symptom == t.symptom && h.overlaps(during) {
			t.harms = append(t.harms, h)
		}
	}
}

// noteStuckAlerts adds the keys whose stuck locks alert to a list, until the world ends. A notification waits for
// longer than the pause between two looks, so it can't have any others.
func (w *world) noteStuckAlerts(keys *[]string) {
	w.running.Go(func() {
		for {
			w.sleepExactly(5 * time.Second)
			for _, l := range w.server.current.Load().Stuck.Report().Alerting() {
				if !slices.Contains(*keys, l.Grant.Key) {
					*keys = append(*keys, l.Grant.Key)
				}
			}
		}
	})
}

// act sends an admin's action.
func (w *world) act(admin, action string, body map[string]any) {
	encoded, _ := json.Marshal(body) // it has only texts and numbers
	status, answer := w.server.ask(admin, http.MethodPost, "/actions/"+action, string(encoded))
	if status != http.StatusOK {
		w.t.Errorf("%s was answered with %d %s", action, status, answer)
	}
}

// end stops all clients. Each goroutine exits at its next sleep or request, so no story needs to check for the end.
func (w *world) end() {
	select {
	case <-w.ended:
	default:
		close(w.ended)
	}
	w.running.Wait()
}

// nudge returns less than a microsecond, and another time at each call. So no two clients run at the same instant, and
// the seed alone decides in which order they draw their random numbers.
func (w *world) nudge() time.Duration { return 1 + time.Duration(w.nudges.Add(1)%997) }

func (w *world) spawn(f func()) { w.at(time.Now(), f) }

func (w *world) sleep(d time.Duration) { w.sleepExactly(max(0, d) + w.nudge()) }

func (w *world) sleepExactly(d time.Duration) {
	select {
	case <-time.After(d):
	case <-w.ended:
		runtime.Goexit()
	}
}

func (w *world) sleepUntil(at time.Time) { w.sleep(time.Until(at)) }

// at calls f in a goroutine of its own at some time.
func (w *world) at(when time.Time, f func()) {
	delay := max(0, time.Until(when)) + w.nudge()
	w.running.Go(func() {
		w.sleepExactly(delay)
		f()
	})
}

// every calls f in a new goroutine at each multiple of a period, as cron does.
func (w *world) every(period time.Duration, f func(tick time.Time)) {
	w.spawn(func() {
		for {
			tick := time.Now().Truncate(period).Add(period)
			w.sleepUntil(tick)
			w.spawn(func() { f(tick) })
		}
	})
}

// arrivals calls f in a new goroutine at random times, about perSecond times a second.
func (s *stage) arrivals(perSecond float64, f func()) {
	pause := func() time.Duration {
		return time.Duration(-math.Log(1-s.float()) / (perSecond * s.pace) * float64(time.Second))
	}
	s.spawn(func() {
		for next := pause(); ; {
			s.sleepExactly(next)
			next = pause() // before f can draw
			s.running.Go(f)
		}
	})
}

// arrivalsInFault is like arrivals, but only while the fault is active.
func (s *stage) arrivalsInFault(perSecond float64, f func()) {
	s.arrivals(perSecond, func() {
		if s.isFaulty() {
			f()
		}
	})
}

func (s *stage) isFaulty() bool { return s.isFaultyAt(time.Now()) }

func (s *stage) isFaultyAt(at time.Time) bool { return !at.Before(s.begin) && at.Before(s.finish) }

// noteChange records that somebody has changed the application or its load.
func (s *stage) noteChange() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.hasChange = true
}

// hasNewVersion reports whether a rollout has changed one of the story's programs.
func (s *stage) hasNewVersion() bool {
	return slices.ContainsFunc(s.ledger.programs, func(p *program) bool { return p.version > 0 })
}

func (s *stage) addHold(h *call) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.ledger.holds[h.key] = append(s.ledger.holds[h.key], h)
}

// note records a harm that has lasted until now.
func (s *stage) note(what symptom, key string, victim *pod, since time.Time, by ...*pod) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.ledger.harms = append(s.ledger.harms, harm{call{span{since, time.Now()}, key, victim}, what, by})
}

// workOn works on something that a lock should protect, and notes an overlap if somebody else is working on it.
func (s *stage) workOn(subject, key string, worker *pod, d time.Duration) {
	mine := &call{span{time.Now(), time.Now().Add(d)}, key, worker}
	s.mu.Lock()
	current := slices.DeleteFunc(s.working[subject], func(other *call) bool { return !other.to.After(mine.from) })
	var others []*pod
	for _, other := range current {
		others = append(others, other.pod)
	}
	s.working[subject] = append(current, mine)
	s.mu.Unlock()
	if len(others) > 0 {
		s.note(overlap, key, worker, mine.from, others...)
	}
	s.sleep(d)
}

func (s *stage) float() float64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.random.Float64()
}

func (s *stage) chance(share float64) bool { return s.float() < share }

// between returns a number from low to high, inclusive.
func (s *stage) between(low, high int) int { return low + int(s.float()*float64(high-low+1)) }

// about returns a duration within a fifth of d.
func (s *stage) about(d time.Duration) time.Duration {
	return time.Duration(float64(d) * (0.8 + 0.4*s.float()))
}

// typically returns a duration with a log-normal distribution, as most work has.
func (s *stage) typically(median time.Duration) time.Duration {
	const spread = 0.45
	s.mu.Lock()
	defer s.mu.Unlock()
	return time.Duration(float64(median) * math.Exp(spread*s.random.NormFloat64()))
}
