package api

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/config/facts"
	"github.com/ticketing-io/ticketing/core/config/revision"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/core/server"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/certs"
	"github.com/ticketing-io/ticketing/internal/base/limits"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
	"github.com/ticketing-io/ticketing/telemetry/recent"
)

// situation is a world that begins as the leader a of the healthy cluster a, b, c.
type situation struct {
	*world
	*fakeNode
	test      *testing.T
	members   []replica.MemberState
	cuts      []replica.Cut
	strangers []replica.Stranger
	draining  bool
	vitals    recent.Store
}

func (s *situation) Members() []replica.MemberState { return s.members }
func (s *situation) Cuts() []replica.Cut            { return s.cuts }
func (s *situation) Strangers() []replica.Stranger  { return s.strangers }
func (s *situation) Draining() bool                 { return s.draining }

func newSituation(t *testing.T) *situation {
	w := newWorld(t)
	s := &situation{world: w, fakeNode: w.node, test: t}
	s.state = node.State{Clustered: true, ID: "a", Role: replica.Leader, Serving: true}
	for _, id := range []string{"a", "b", "c"} {
		s.addMember(id, replica.MemberState{Voter: true, Leader: id == "a", Health: replica.Healthy})
	}
	w.setNamespaces("billing/", "shop/")
	w.api.Vitals = &s.vitals
	w.api.Node = s
	return s
}

func (s *situation) addMember(id string, m replica.MemberState) {
	m.ID = id
	m.For = time.Minute
	s.members = append(s.members, m)
}

func (s *situation) makeSingle() {
	s.state = node.State{Role: "single", Serving: true}
	s.members = nil
}

func (s *situation) stopServing(role replica.Role, why string) {
	s.state.Role = role
	s.state.Serving = false
	s.state.Reason = why
	s.ready = errors.New(why)
}

// pass lets time pass, and waits for all that was due.
func (s *situation) pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

func (s *situation) record(e events.Event) {
	s.api.Events.Add(e)
	s.pass(10 * time.Second)
}

// serve records that a node has served for a minute, after a pause.
func (s *situation) serve(pause time.Duration, id, whyEnded string) {
	s.pass(pause)
	from := units.UnixMicros(time.Now())
	s.pass(time.Minute)
	s.api.Memory.History.Served(history.Term{Node: id, From: from, Until: units.UnixMicros(time.Now()), Why: whyEnded})
}

// addOwnProblems adds the problems whose texts differ between a single server and a cluster node.
func (s *situation) addOwnProblems() {
	now := time.Now().UTC()
	s.state.ReloadFailed = true
	s.state.Facts = &facts.Facts{LowSpaceDir: "/data", LowSpaceMiB: 300, FailedBuild: "0.8.0.2", ClockUnsynchronized: true}
	s.state.Records.LostAt = now
	s.state.Records.Undone = &replica.Undone{At: now, Copy: s.state.Clustered}
	s.state.TokenTime = now.Add(time.Hour)
	s.state.LostGrants = &replica.LostGrants{Count: 1, First: now, Last: now, Key: "payroll", Client: "web"}
	s.state.LimitsReached = limits.Jobs + " " + limits.Burst(limits.Handshakes)
	s.state.Facts.Certificates = []certs.Term{{NotAfter: now.Add(time.Hour)}}
	s.api.WebhookError = func() error { return errors.Join(errDisk, failedPost{errors.New("receiver chat: 410")}) }
	s.api.ExportFailure = func() string { return "HTTP status 401" }
	s.api.status.actions.auditFailure.Store(&errDisk)
	s.api.BackupLog = stoppedBackups(s.test)
}

// fullLocks is a service whose admission limits are nearly or fully used.
type fullLocks struct {
	*service.Service
	use int
}

func (l fullLocks) Stats() service.Stats {
	st := l.Service.Stats()
	for i := range st.Gates {
		st.Gates[i].Limit = 100
		st.Gates[i].Use = l.use
		st.Gates[i].Closed = l.use >= service.RejectPercent
	}
	return st
}

type fullConnections struct{ Connections }

func (fullConnections) Stats() server.Stats { return server.Stats{Connections: 99, Limit: 100} }

// situations arranges what each file in testdata/diagnosis records.
var situations = map[string]func(s *situation){
	"healthy":      func(*situation) {},
	"grace-period": func(s *situation) { s.state.GracePeriod = time.Minute },
	"election":     func(s *situation) { s.stopServing(replica.Follower, "no leader") },
	"slow-election": func(s *situation) {
		s.stopServing(replica.Follower, "no leader; the election is waiting for a slow disk on b")
		s.state.ReasonCode = replica.ReasonSlowElection
	},
	"first-start": func(s *situation) { s.stopServing(replica.Waiting, "cluster not started yet") },
	"two-voters":  func(s *situation) { s.members[2].Voter = false },
	"catching-up": func(s *situation) {
		s.stopServing(replica.Follower, "catching up")
		s.state.Leader.ID = "b"
	},
	"draining": func(s *situation) {
		s.stopServing(replica.Follower, "draining")
		s.draining = true
	},
	"diverged": func(s *situation) {
		s.stopServing(replica.Stopped, "diverged")
		s.members[0].Health = replica.Diverged
	},
	"superseded": func(s *situation) {
		s.stopServing(replica.Stopped, "the cluster was restored elsewhere")
		s.state.Superseded = true
	},
	"no-majority": func(s *situation) {
		s.stopServing(replica.Follower, "no leader")
		s.members[1].Health = replica.Unreachable
		s.members[2].Health = replica.Unreachable
		s.members[2].Empty = true
	},
	"members": func(s *situation) {
		for _, h := range []replica.Health{replica.Behind, replica.Draining, replica.NotJoined, replica.OutOfService, replica.Diverged, replica.Unreachable} {
			s.addMember(string(h), replica.MemberState{Health: h, Lag: 3, Why: "a reason"})
		}
		s.addMember("starting", replica.MemberState{Health: replica.NotJoined, Starting: true})
		s.addMember("empty", replica.MemberState{Voter: true, Health: replica.Unreachable, Empty: true, Facts: &facts.Facts{Returned: "ignored"}})
	},
	"network": func(s *situation) {
		s.members[0].Needed = "b can't reach c"
		s.cuts = []replica.Cut{{From: "b", To: "c"}, {From: "b", To: "a"}}
		s.strangers = []replica.Stranger{{ID: "x", Identity: lock.Identity{Origin: 1, Life: 1, Generation: 1}}}
	},
	"single-server": func(s *situation) {
		s.makeSingle()
		s.addOwnProblems()
		s.state.Displacement.Dir = "/data"
	},
	"empty-start": func(s *situation) {
		s.makeSingle()
		s.stopServing("single", "the data directory is empty")
		s.state.Records.LostData = true
	},
	"cluster-node": func(s *situation) {
		s.addOwnProblems()
		s.members[1].ReloadFailed = true
		s.members[1].LostGrants = s.state.LostGrants
		s.members[1].Displacement.Dir = "/data"
		s.members[2].Displacement = replica.Displacement{Dir: "/data", Covered: true}
	},
	"bundle": func(s *situation) {
		s.state.Facts = &facts.Facts{Revision: &revision.Revision{Number: 2, ID: "two"}, NeedRestart: []string{"listen"}}
		s.members[1].Facts = &facts.Facts{Revision: &revision.Revision{Number: 2, ID: "other"}, Returned: "a bad port"}
		s.members[2].Facts = &facts.Facts{Refused: "/secret", Unconfirmed: "its files are damaged"}
		s.members[2].Namespaces = "other"
		s.api.Disagreement = func() ([]string, time.Duration) { return []string{"c"}, time.Hour }
	},
	"certificates": func(s *situation) {
		s.state.Facts = &facts.Facts{}
		for _, days := range []int{-1, 5, 60} {
			end := time.Now().UTC().AddDate(0, 0, days)
			for _, use := range []string{certs.UseAdmin, "cluster_ca"} {
				s.state.Facts.Certificates = append(s.state.Facts.Certificates, certs.Term{Use: use, NotBefore: end.AddDate(-5, 0, 0), NotAfter: end})
			}
		}
		s.members[1].Facts = s.state.Facts
	},
	"limits-reached": func(s *situation) {
		s.acquire(s.client("leak"), "shop/1", 0)
		s.acquire(s.client("web"), "shop/1", time.Minute)
		s.members[1].LimitsReached = strings.Join(limits.All(), " ")
		s.api.Locks = fullLocks{s.service, 95}
	},
	"limits-near": func(s *situation) {
		list := []apitypes.Namespace{{Prefix: "billing/", Waiters: apitypes.Quota{Use: 10, Limit: 10}}}
		for i := range 7 {
			list = append(list, apitypes.Namespace{Prefix: fmt.Sprint("shop", i), Locks: apitypes.Quota{Use: 79 + i, Limit: 100}})
		}
		s.api.Namespaces = func() []apitypes.Namespace { return list }
		s.api.Connections = fullConnections{s.conns}
		s.api.Locks = fullLocks{s.service, 80}
	},
	"deadlock": func(s *situation) {
		s.deadlock("shop/a", "shop/b")
		s.pass(15 * time.Second)
	},
	"queues": func(s *situation) {
		for _, key := range []string{"billing/1", "b", "c", "d", "e", "f"} {
			s.acquireWithOptions(s.client("reindex"), key, wire.Options{Stoppable: true})
			s.acquire(s.client("web"), key, time.Minute)
			s.pass(time.Second)
		}
		s.pass(15 * time.Second)
	},
	"jobs": func(s *situation) {
		s.runJob("overdue", lock.Succeeded)
		s.pass(61 * time.Minute)
		s.runJob("billing/invoices", lock.Failed)
		s.runJob("interrupted", 0)
		s.serve(0, "a", "")
		s.serve(3*time.Minute, "a", "")
		for _, name := range []string{"db-1 backup[1]", "db-2 backup[2]"} {
			s.acquireWithOptions(s.client(name), "backup", wire.Options{Overdue: time.Hour, WarnAfter: time.Second, Stoppable: true})
		}
		s.pass(15 * time.Second)
	},
	"incidents": func(s *situation) {
		b := s.fixBoard()
		for i, kind := range []jobs.GroupKind{jobs.FailingLine, jobs.LateLine, jobs.SilentMachine, jobs.SilentMachines, jobs.ClonedMachine} {
			name := string(kind)
			for _, key := range []string{name + "@" + name, name + "@other-" + name, "clean-" + name + "@" + name} {
				j := b.add(key, lock.Failed, jobs.Group{ID: name, Kind: kind, Name: name, Paged: time.Duration(i + 1)})
				j.Incident.Heard = time.Duration(time.Now().UnixNano())
			}
		}
		b.add("billing/recovered", lock.Finished, jobs.Group{ID: "billing/recovered"})
		for i := range 6 {
			b.add(fmt.Sprint("no-incident-", i), lock.Failed, jobs.Group{})
		}
	},
	"past-locks": func(s *situation) {
		frozen := s.client("frozen")
		s.acquire(frozen, "billing/1", 0)
		token := s.service.Key("billing/1").Token
		s.acquire(s.client("successor"), "billing/1", 2*time.Minute)
		s.acquire(s.client("impatient"), "billing/1", 20*time.Second)
		s.pass(70 * time.Second)
		s.service.Release(frozen, "billing/1", token)
		web := lock.Holder{Name: "web"}
		s.record(events.Event{Kind: events.Forced, Key: "import", Token: 1, Holder: web})
		s.record(events.Event{Kind: events.Busy, Key: "cart", Holder: web, Text: service.RefusedKeys.String(), Unusual: true})
		s.record(events.Event{Kind: events.Deadlock, Key: "a", Token: 2, Text: "deadlock: web waits for itself"})
		s.record(events.Event{Kind: events.DeadlockEnded, Key: "a", Token: 2})
		s.acquire(s.client("reindex"), "stock", 0)
		s.acquire(s.client("web"), "stock", 20*time.Second)
		s.pass(30 * time.Second)
	},
	"past-nodes": func(s *situation) {
		s.serve(0, "a", history.WhyDrained)
		s.serve(time.Second, "b", history.WhySlowDisk)
		s.serve(0, "c", "")
		s.serve(3*time.Second, "a", "")
		for _, kind := range []events.Kind{events.NodeDown, events.NodeUp, events.NodeDown} {
			s.record(events.Event{Kind: kind, Holder: lock.Holder{Name: "c"}, Text: history.UnreachableFrom + "a"})
		}
	},
	"past-requests": func(s *situation) {
		s.pass(time.Second / 2) // so no request coincides with a collection
		web := s.client("web")
		for range 19 {
			s.acquire(web, "cart:1", 0)
			s.release(web, "cart:1")
			s.pass(time.Minute)
		}
		s.service.Acquire(s.client("syncd"), service.Acquire{Key: "cart:1", Lease: time.Hour})
		for range 60 {
			s.acquire(web, "cart:1", 0)
			s.pass(time.Second)
		}
		s.pass(5 * time.Minute)
	},
	"past-measurements": func(s *situation) {
		slow := recent.Timing{Count: 10, Total: 10 * time.Second, Longest: time.Second}
		for i := range 30 {
			slot := recent.Slot{Node: "a", From: units.UnixMillis(time.Now())}
			s.pass(recent.SlotTime)
			slot.To = units.UnixMillis(time.Now())
			switch i / 5 {
			case 0:
				slot.Syncs = slow
			case 1:
				slot.Stall = 3 * time.Second
				slot.Resumed = slot.To
			case 2:
				slot.Commits = slow
			default:
				slot.Open = map[string]int{"leak": 200 * (i - 14)}
				slot.Failures = []recent.Failure{{Host: "10.0.0.9", Reason: server.ClosedAuth, Count: 3, From: slot.From, To: slot.To}}
			}
			s.vitals.Add(slot)
		}
	},
}
