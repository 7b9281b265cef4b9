//go:build e2e && unix

package librarytest

import (
	"slices"
	"sync"
	"testing"
	"time"
)

const (
	probePause = 100 * time.Millisecond
	// shortestStall is below the half second after which the most impatient library repeats a request.
	shortestStall = 400 * time.Millisecond
	// stallBacklog is how long a proxy may need after a stall to read the requests that have piled up.
	stallBacklog = 250 * time.Millisecond
)

// stallWatch notes when the server, or this process with its proxies, stood still. It asks the server itself, so no
// library and no fault of a proxy can cause a stall.
type stallWatch struct {
	mu         sync.Mutex
	answeredAt time.Time // of the latest probe
	stalls     []stall
}

type stall struct{ began, ended time.Time }

// watchStalls probes the server until the test ends.
func (w *world) watchStalls(t *testing.T) *stallWatch {
	s := &stallWatch{answeredAt: time.Now()}
	p := &play{world: w, t: t}
	var probing sync.WaitGroup
	t.Cleanup(probing.Wait)
	probing.Go(func() {
		for t.Context().Err() == nil {
			time.Sleep(probePause)
			p.askAsClient("acquire", object{"key": "stall-probe", "shared": true, "lease": "1s"})
			s.noteAnswer()
		}
	})
	return s
}

func (s *stallWatch) noteAnswer() {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Now()
	s.stalls, s.answeredAt = s.stallsUntil(now), now
}

// stallsUntil includes a stall that is still going on. Callers hold s.mu.
func (s *stallWatch) stallsUntil(now time.Time) []stall {
	if now.Sub(s.answeredAt) < shortestStall {
		return s.stalls
	}
	return append(slices.Clip(s.stalls), stall{s.answeredAt, now})
}

// countOutside returns how many requests have arrived outside the stalls.
func (s *stallWatch) countOutside(arrivals []time.Time) (count int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	stalls := s.stallsUntil(time.Now())
	for _, at := range arrivals {
		covers := func(st stall) bool { return at.After(st.began) && at.Before(st.ended.Add(stallBacklog)) }
		if !slices.ContainsFunc(stalls, covers) {
			count++
		}
	}
	return count
}
