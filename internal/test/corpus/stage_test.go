package corpus

import (
	"encoding/json"
	"fmt"
	"hash/fnv"
	"math"
	"math/rand/v2"
	"net/http"
	"runtime"
	"sync"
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
}

// world is a workload that is being played.
type world struct {
	t       *testing.T
	server  *server
	names   *names
	ended   chan struct{}
	running sync.WaitGroup
}

// stage is the part of a world that belongs to one story.
type stage struct {
	*world
	start, begin, finish time.Time // of the world, and of the story's fault
	pace                 float64   // multiplies all rates

	mu        sync.Mutex
	random    *rand.Rand
	ledger    ledger
	working   map[string][]*call // by subject
	hasChange bool
}

// firstDay is a Monday. Each seed starts at another time of that week.
var firstDay = time.Date(2027, time.January, 4, 0, 0, 0, 0, time.UTC)

func randomFor(seed uint64, name string) *rand.Rand {
	hash := fnv.New64a()
	hash.Write([]byte(name))
	return rand.New(rand.NewPCG(seed, hash.Sum64()))
}

// play runs the workload in fake time.
func (w workload) play(t *testing.T, seed uint64) (o outcome) {
	synctest.Test(t, func(t *testing.T) {
		random := randomFor(seed, w.name)
		time.Sleep(time.Until(firstDay) + time.Duration(random.Int64N(int64(7*24*time.Hour))))
		start := time.Now()
		played := &world{t: t, server: startServer(t), names: newNames(random), ended: make(chan struct{})}
		t.Cleanup(played.end)

		var stages []*stage
		var end time.Time
		add := func(one story, delay time.Duration) {
			s := &stage{world: played, start: start, begin: start.Add(w.lead + delay), working: map[string][]*call{}}
			s.finish = s.begin.Add(w.length)
			s.random = rand.New(rand.NewPCG(random.Uint64(), 0))
			s.pace = 0.8 + 0.45*s.random.Float64()
			s.ledger.holds = map[string][]*call{}
			stages = append(stages, s)
			if found := one.play(s); found != nil {
				found.story, found.ledger, found.staged = one.name, &s.ledger, span{s.begin, s.finish}
				o.truths = append(o.truths, found)
			}
			end = s.finish.Add(w.tail)
		}
		for _, one := range w.background {
			add(one, 0)
		}
		for i, one := range w.stories {
			add(one, time.Duration(i)*w.stagger)
		}

		time.Sleep(time.Until(end))
		synctest.Wait()
		since := max(time.Hour, time.Since(start.Add(w.lead))+time.Minute)
		o.readAt, o.readSince, o.rows = time.Now(), since, played.readRows(since)
		played.end()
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
	})
	return o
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

func (w *world) readRows(since time.Duration) []row {
	status, answer := w.server.ask("reader", http.MethodGet, fmt.Sprintf("/problems?since=%.0fs", since.Seconds()), "")
	var list struct{ Rows []row }
	if err := json.Unmarshal(answer, &list); err != nil || status != http.StatusOK {
		w.t.Fatalf("/problems answered %d %s", status, answer)
	}
	return list.Rows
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

func (w *world) spawn(f func()) { w.running.Go(f) }

func (w *world) sleep(d time.Duration) {
	select {
	case <-time.After(d):
	case <-w.ended:
		runtime.Goexit()
	}
}

func (w *world) sleepUntil(at time.Time) { w.sleep(time.Until(at)) }

// at calls f in a goroutine of its own at some time.
func (w *world) at(when time.Time, f func()) {
	w.spawn(func() {
		w.sleepUntil(when)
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
	s.spawn(func() {
		for {
			s.sleep(time.Duration(-math.Log(1-s.float()) / (perSecond * s.pace) * float64(time.Second)))
			s.spawn(f)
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
	var others []*pod
	for _, other := range s.working[subject] {
		if other.to.After(mine.from) {
			others = append(others, other.pod)
		}
	}
	s.working[subject] = append(s.working[subject], mine)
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
