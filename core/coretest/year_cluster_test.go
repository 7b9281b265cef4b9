package coretest

import (
	"bytes"
	"iter"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// quietCluster is a cluster without Raft, whose heartbeats would make a year take days. It has the real service
// and two real tables. The follower's decodes each entry, and leads next, from a snapshot.
type quietCluster struct {
	t *testing.T

	mu      sync.Mutex
	service *service.Service // nil during an outage
	back    chan struct{}    // closed at the end of the outage

	tables           sync.Mutex
	leader, follower *lock.Machine
}

func newQuietCluster(t *testing.T) *quietCluster {
	c := &quietCluster{t: t, leader: lock.New(), follower: lock.New(), back: make(chan struct{})}
	c.elect()
	return c
}

func (c *quietCluster) elect() {
	c.apply(&lock.Entry{First: uint64(time.Now().UnixMicro()), Commands: []lock.Command{{Kind: lock.KindLevel, Level: lock.Level}}})
	s := service.New(c, service.Config{Limits: service.DefaultLimits(), Clustered: true})
	s.Lead("leader")
	c.mu.Lock()
	defer c.mu.Unlock()
	c.service = s
	close(c.back)
}

// stop ends the leader. It commits the last beat, which Summary hides from the service.
func (c *quietCluster) stop() {
	c.mu.Lock()
	s := c.service
	c.service, c.back = nil, make(chan struct{})
	c.mu.Unlock()
	s.Follow("")
	c.Propose(&lock.Entry{Elapsed: s.Now().Truncate(lock.Beat)})
	s.Close()
}

// failOver leaves the cluster without a leader for a while.
func (c *quietCluster) failOver(outage time.Duration) {
	c.stop()
	c.tables.Lock()
	var snapshot bytes.Buffer
	c.follower.Snapshot().WriteTo(&snapshot)
	next, err := lock.Read(&snapshot)
	if err != nil || next.Hash() != c.leader.Hash() {
		c.t.Errorf("at %v, the replicas differ: %v", time.Now(), err)
	} else {
		c.leader, c.follower = next, c.leader
	}
	c.tables.Unlock()
	time.Sleep(outage)
	c.elect()
}

// reach returns the leader's service, or nil if there is none within the timeout.
func (c *quietCluster) reach(timeout time.Duration) *service.Service {
	giveUp := time.After(timeout)
	for {
		c.mu.Lock()
		s, back := c.service, c.back
		c.mu.Unlock()
		if s != nil {
			return s
		}
		select {
		case <-back:
		case <-giveUp:
			return nil
		}
	}
}

func (c *quietCluster) apply(e *lock.Entry) *lock.Outcome {
	c.tables.Lock()
	defer c.tables.Unlock()
	e.Epoch = c.leader.Epoch()
	var decoded lock.Entry
	err := lock.DecodeEntry(lock.AppendEntry(nil, e), &decoded)
	if err != nil {
		c.t.Error(err)
	}
	out := new(lock.Outcome)
	c.follower.Apply(&decoded, new(lock.Outcome))
	c.leader.Apply(e, out)
	return out
}

// describe returns the job as an operator sees it now.
func (c *quietCluster) describe() (job jobs.Job) {
	synctest.Wait()
	c.Read(func(m *lock.Machine) { job = jobs.Explained(m.Job(yearKey), time.Now(), nil) })
	return job
}

// The next methods implement service.Proposer.

// Propose first makes up for the beats that Summary hides. Only those from the next tick on can matter.
func (c *quietCluster) Propose(e *lock.Entry) (*lock.Outcome, bool) {
	beat := e.Elapsed
	c.Read(func(m *lock.Machine) {
		if j := m.Job(yearKey); j != nil {
			beforeTick := e.Elapsed - time.Since(jobs.Time(j.Plan.Next)) - 2*lock.Beat
			beat = max(m.Elapsed()+lock.Beat, beforeTick)
		}
	})
	for ; beat < e.Elapsed; beat += lock.Beat {
		c.apply(&lock.Entry{Elapsed: beat})
	}
	return c.apply(e), true
}

func (c *quietCluster) Read(f func(*lock.Machine)) {
	c.tables.Lock()
	defer c.tables.Unlock()
	f(c.leader)
}

// Summary hides the schedules, so that an idle service sleeps through the day.
func (c *quietCluster) Summary() (s lock.Summary) {
	c.Read(func(m *lock.Machine) { s = m.Summary() })
	s.Planned = false
	return s
}

func (c *quietCluster) Current(key string, at time.Duration) (g lock.Grant, held bool) {
	c.Read(func(m *lock.Machine) {
		g, held = m.Current(key)
		g.Deadline += m.Elapsed() - m.Now()
	})
	if !held || g.Deadline <= at {
		return lock.Grant{}, false
	}
	return g, true
}

func (c *quietCluster) NextDeadline() (at time.Duration, ok bool) {
	c.Read(func(m *lock.Machine) {
		at, ok = m.NextDeadline()
		at += m.Elapsed() - m.Now()
	})
	return at, ok
}

func (c *quietCluster) Len() (n int) {
	c.Read(func(m *lock.Machine) { n = m.Len() })
	return n
}

func (*quietCluster) Keys() iter.Seq[string] { panic("only the console lists keys") }

func (*quietCluster) Oldest(int) []string { panic("only the console lists keys") }

// oneAnswer is a session for one request. It receives the zero Answer if the session ends first.
type oneAnswer chan service.Answer

func (s oneAnswer) Deliver(a service.Answer) {
	if a.Outcome != service.Queued {
		s <- a
	}
}

func (s oneAnswer) End(service.EndReason, string) { s <- service.Answer{} }

func (oneAnswer) Flush() {}

func (oneAnswer) Leader(string) {}

// call sends a request to each new leader until one decides it. It returns false if it finds none within the timeout.
func (c *quietCluster) call(name string, timeout time.Duration, send func(*service.Service, *service.Session)) (service.Answer, bool) {
	for {
		s := c.reach(timeout)
		if s == nil {
			return service.Answer{}, false
		}
		answers := make(oneAnswer, 2) // an answer and the end
		session := s.Open(answers, lock.Holder{Name: name})
		send(s, session)
		a := <-answers
		s.Leave(session)
		if a.Outcome != 0 && a.Outcome != service.Busy {
			return a, true
		}
	}
}
