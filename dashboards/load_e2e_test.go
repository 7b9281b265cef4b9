//go:build e2e

package dashboards_test

import (
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"go.opentelemetry.io/otel/trace"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/core/server"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
	"github.com/ticketing-io/ticketing/telemetry/metrics"
)

// The known load runs on a cluster of a, b and c. The same Prometheus scrapes a single server in memory, without the rules.
const (
	clusterJob = "ticketing"
	singleJob  = "ticketing-single"
)

// The timeline of the cluster.
const (
	clientsStart     = 10 * time.Minute // until then it is idle; data/etl acquires its lock
	waiterArrives    = longHoldEnds - 69*time.Second
	jobsFail         = 30 * time.Minute
	snapshotsDue     = 40 * time.Minute
	backupIsStored   = 50 * time.Minute
	standbyTakesOver = 55 * time.Minute
	waitersSpike     = 60 * time.Minute // for one scrape
	longHoldEnds     = clientsStart + 65*time.Minute
	leaderDies       = 78 * time.Minute // the pod of a stays Pending, and b is elected
	podReturns       = 81 * time.Minute // a starts with a new version
	firstHTTPError   = 83 * time.Minute
	leaderHides      = 85 * time.Minute // b still leads, but can't be scraped
	quorumIsLost     = 88 * time.Minute // b and c die
	allDie           = 91 * time.Minute
	targetsVanish    = 94 * time.Minute
	loadEnds         = 97 * time.Minute
)

// The resource usage of each process.
const (
	cpuCores      = 0.25
	residentBytes = 64 << 20
	openFiles     = 256
	maxFiles      = 1024
)

var (
	billing = &service.Namespace{Prefix: "billing/", MaxLocks: 10}
	data    = &service.Namespace{Prefix: "data/", MaxWaiters: 20}
)

// knownLoad plays the timeline.
type knownLoad struct {
	*recording
	start           time.Time
	a, b, c, single *fakeNode
	leader          *fakeNode // nil without a quorum
	term            uint64
}

// playKnownLoad returns the scrapes of the whole timeline, which takes fake time.
func playKnownLoad(t *testing.T) *knownLoad {
	l := &knownLoad{recording: newRecording(t), term: 7}
	synctest.Test(t, func(*testing.T) {
		l.start = time.Now()
		l.a, l.b, l.c = newMember("a", "0.5.0"), newMember("b", "0.5.0"), newMember("c", "0.5.0")
		l.single = newFakeNode(singleJob, "a", metrics.Config{Version: "0.5.0", Revision: "abc"})
		l.single.console = "https://locks-a.locks.svc:5280" // it runs in Kubernetes
		l.leader = l.a
		for ; l.now() <= loadEnds; time.Sleep(time.Second) {
			l.playEvents()
			l.playSingle()
			if l.now() >= clientsStart && l.leader != nil {
				l.playLocks(l.leader)
				l.playConnections(l.leader)
				l.playRaft(l.leader)
			}
			if l.now()%scrapeInterval == 0 {
				l.scrapeAll()
			}
		}
	})
	return l
}

func newMember(name, version string) *fakeNode {
	return newFakeNode(clusterJob, name, metrics.Config{Clustered: true, NodeID: "id-" + name, Version: version, Revision: "abc"})
}

func (l *knownLoad) now() time.Duration { return time.Since(l.start) }

// unix returns a time of the timeline as a job's record has it.
func (l *knownLoad) unix(at time.Duration) time.Duration {
	return time.Duration(l.start.Add(at).UnixNano())
}

func (l *knownLoad) members() []*fakeNode { return []*fakeNode{l.a, l.b, l.c} }

// playEvents plays what happens only once.
func (l *knownLoad) playEvents() {
	switch l.now() {
	case jobsFail:
		endRuns(l.a, 3, billing, lock.Failed)
		endRuns(l.a, 1, nil, lock.TimedOut)
		endRuns(l.a, 5, billing, lock.Succeeded)
		endRuns(l.a, 1, data, lock.CutShort)
		endRuns(l.a, 1, data, lock.Finished)
	case snapshotsDue:
		l.a.SnapshotStored(time.Second, nil)
		l.a.SnapshotStored(2*time.Second, nil)
		l.b.SnapshotStored(4*time.Second, nil)
		l.c.SnapshotStored(time.Second, errors.New("disk full"))
	case standbyTakesOver:
		acquire(l.a, 1, service.AcquireEvent{Result: service.AcquireGranted, Token: 1, Waited: 45 * time.Minute, StoodBy: true, Namespace: data})
	case longHoldEnds:
		release(l.a, 1, data, service.End{Held: longHoldEnds - clientsStart})
		acquire(l.a, 1, service.AcquireEvent{Result: service.AcquireGranted, Token: 1, Waited: longHoldEnds - waiterArrives, Namespace: data})
	case leaderDies:
		l.a.noTarget, l.leader = true, l.b
		l.term++
	case leaderDies + time.Minute:
		endRuns(l.b, 1, billing, lock.Failed)
	case podReturns:
		l.a = newMember("a", "0.5.1")
	case firstHTTPError:
		for range 6 {
			l.c.HTTPAnswered("acquire", "unauthorized", false)
		}
	case leaderHides:
		l.b.unreachable = true
	case quorumIsLost:
		l.c.unreachable, l.leader = true, nil
	case allDie:
		l.a.unreachable = true
	case targetsVanish:
		l.a.noTarget, l.b.noTarget, l.c.noTarget = true, true, true
	}
}

func acquire(n *fakeNode, times int, e service.AcquireEvent) {
	for range times {
		n.Acquire(&e, trace.TraceID{})
	}
}

func release(n *fakeNode, times int, in *service.Namespace, end service.End) {
	for range times {
		n.Release(&service.ReleaseEvent{Current: true, End: end, Namespace: in})
	}
}

func endRuns(n *fakeNode, times int, in *service.Namespace, ending lock.Ending) {
	for range times {
		n.RunEnded(&service.RunEvent{Run: lock.Run{Report: lock.Report{Ending: ending}}, Namespace: in})
	}
}

// playSingle plays one second of the single server.
func (l *knownLoad) playSingle() {
	acquire(l.single, 1, service.AcquireEvent{Result: service.AcquireGranted, Token: 1, Waited: time.Millisecond})
	release(l.single, 1, nil, service.End{Held: time.Second})
}

// playLocks plays one second of requests. Each grant is in billing/, waits 20 ms, and is held for 2 s.
func (l *knownLoad) playLocks(leader *fakeNode) {
	const held = 2 * time.Second
	acquire(leader, 10, service.AcquireEvent{Result: service.AcquireGranted, Token: 1, Waited: 20 * time.Millisecond, Namespace: billing})
	acquire(leader, 2, service.AcquireEvent{Result: service.AcquireTimedOut, Wait: 3 * time.Second, Waited: 3 * time.Second, Namespace: billing})
	acquire(leader, 3, service.AcquireEvent{Result: service.AcquireBusy, Refused: service.RefusedKeyWaiters, Namespace: data})
	acquire(leader, 1, service.AcquireEvent{Result: service.AcquireRejected, Refused: service.RefusedLockQuota, Namespace: billing})
	acquire(l.c, 4, service.AcquireEvent{Result: service.AcquireRedirected}) // four of these asked a follower first
	leader.Denied(&service.Denial{Namespace: data, Op: "observe"})

	release(leader, 7, billing, service.End{Held: held})
	release(leader, 1, billing, service.End{Held: held, Forced: true})
	for range 2 {
		leader.LeaseEnded(&service.LeaseEvent{End: service.End{Held: held, Expired: true}, Namespace: billing})
	}
	leader.Release(&service.ReleaseEvent{Late: &service.LateRequest{First: true, Namespace: billing}}) // one of their holders returns
}

// playConnections plays one second of connections, HTTP requests and traces.
func (l *knownLoad) playConnections(leader *fakeNode) {
	for _, reason := range []server.CloseReason{server.ClosedByClient, server.ClosedByClient, server.ClosedAuth} {
		leader.ConnectionOpened()
		leader.ConnectionClosed(reason, time.Second)
	}
	leader.AcceptFailed(errors.New("too many open files"))

	leader.HTTPAnswered("acquire", "ok", false)
	leader.HTTPAnswered("acquire", "held", false)
	l.c.HTTPAnswered("release", "ok", true)

	leader.tracing.DroppedSpans += 5
	leader.tracing.DroppedTraces += 2
	leader.tracing.ExportFailures++
}

// playRaft plays one second of 20 entries. An fsync takes 2 ms, except that one of them takes 202 ms on c.
func (l *knownLoad) playRaft(leader *fakeNode) {
	for entry := range 20 {
		leader.Committed(1, 4*time.Millisecond)
		for _, n := range l.members() {
			took := 2 * time.Millisecond
			if n == l.c && entry == 0 {
				took = 202 * time.Millisecond
			}
			n.Stored(1, took)
		}
	}
}

func (l *knownLoad) scrapeAll() {
	for _, n := range l.members() {
		l.setFollower(n)
		if n == l.leader {
			l.setLeader(n)
		}
		l.scrape(n)
	}
	l.recordRules()

	l.single.jobs = metrics.Jobs{Known: true, Evaluated: l.jobs()}
	l.single.server = server.Stats{Connections: 1, Limit: 100}
	l.scrape(l.single)
}

// setFollower sets the state of a member that doesn't serve. It knows no waiters and no jobs.
func (l *knownLoad) setFollower(n *fakeNode) {
	n.notReady = l.leader == nil
	n.raft = replica.Stats{State: replica.Follower, HasLeader: true, Term: l.term, Members: 3, Voters: 3, Quorum: 2}
	n.raft.LastContact = 30 * time.Millisecond
	if l.now() >= backupIsStored && n != l.c { // c hasn't learned of it
		n.raft.SavedAt = l.start.Add(backupIsStored).Unix()
	}
	if l.leader == nil {
		n.raft.State, n.raft.HasLeader, n.raft.LastContact = replica.Candidate, false, l.now()-quorumIsLost
	}
	if l.now() == podReturns && n != l.leader { // a is opening its data, and the disk of c fails for a moment
		n.raft.State = replica.Stopped
	}
	if time.Since(n.started) > 0 {
		n.raft.LeaderChanges = 1
	}

	n.service, n.jobs, n.longestWaits = service.Stats{}, metrics.Jobs{}, nil
	for _, gate := range []service.Gate{service.GateAcquires, service.GateKeys, service.GateWaiters} {
		n.service.Gates[gate].Limit = 100
	}
	n.namespaces = []service.NamespaceUse{{Namespace: billing}, {Namespace: data}}

	n.server = server.Stats{Connections: 10, Limit: 1000}
	n.HTTPConnections(0, 0)
	n.certificates = []metrics.Certificate{{Use: "cluster", NotAfter: l.start.AddDate(0, 0, 70)}}
	if n == l.c {
		n.HTTPConnections(30, 200)
		n.certificates = append(n.certificates, metrics.Certificate{Use: "admin", NotAfter: l.start.AddDate(0, 0, 5)})
	}
}

// setLeader adds what only the leader knows.
func (l *knownLoad) setLeader(n *fakeNode) {
	n.raft.State, n.raft.Serving, n.raft.LastContact = replica.Leader, true, 0
	n.raft.HealthyVoters = 3
	if l.a.noTarget {
		n.raft.HealthyVoters = 2
	}
	n.raft.Peers = []replica.PeerLag{{ID: "id-c", Lag: 40}}
	if n == l.a {
		n.raft.Peers = append(n.raft.Peers, replica.PeerLag{ID: "id-b"})
	} else if l.a.noTarget {
		n.raft.Peers = append(n.raft.Peers, replica.PeerLag{ID: "id-a", Lag: 900}, replica.PeerLag{ID: "never-scraped", Lag: 7})
	}

	n.jobs = metrics.Jobs{Known: true, MaxKeys: 3, Prefixes: []string{billing.Prefix, data.Prefix}, Evaluated: []*jobs.Status{}}
	if l.now() < clientsStart {
		return
	}
	n.jobs.Evaluated, n.jobs.Deadlocks = l.jobs(), 1
	n.server.Connections = 800

	n.service.Held, n.service.Cooling, n.service.Waiters, n.service.LongestQueue = 21, 2, 6, 4
	n.service.OldestWait, n.service.Overdue = l.now()-clientsStart, 500*time.Millisecond // the oldest is a standby
	n.longestWaits = map[string]time.Duration{billing.Prefix: 3 * time.Second}
	n.service.Gates[service.GateAcquires].Use = 1
	n.service.Gates[service.GateKeys].Use = 23
	n.service.Gates[service.GateWaiters].Use = 6
	n.namespaces[0].Locks, n.namespaces[1].Waiters = 10, 4
	if l.now() == waitersSpike {
		n.service.Waiters, n.service.Gates[service.GateWaiters].Use, n.namespaces[1].Waiters = 90, 90, 20
		acquire(n, 45, service.AcquireEvent{Result: service.AcquireBusy, Refused: service.RefusedWaiters})
	}

	n.longestHeld = []service.Key{{HeldFor: 2 * time.Second}}
	if l.now() >= podReturns { // eight elected leaders, one of them with a standby
		n.longestHeld = slices.Repeat([]service.Key{{HeldFor: 2 * time.Minute}}, 8)
		n.longestHeld[2].Waiters = 1
	}
	if l.now() < longHoldEnds {
		n.longestHeld = []service.Key{{HeldFor: l.now() - clientsStart, Waiters: 4}, {HeldFor: 2 * time.Second}}
		n.longestWaits[data.Prefix] = max(0, l.now()-waiterArrives)
	}
}

// jobs returns six jobs, oldest first. Five have an incident after jobsFail.
func (l *knownLoad) jobs() []*jobs.Status {
	success := lock.Run{Token: 1, Start: l.unix(-10*time.Minute - 42*time.Second), End: l.unix(-10 * time.Minute)}
	etl := &jobs.Status{Job: &lock.Job{Key: "data/etl", Running: lock.Run{Token: 2, Start: l.unix(clientsStart)}}, State: jobs.Running}
	if l.now() >= longHoldEnds {
		etl.LastSuccess = lock.Run{Token: 2, Start: l.unix(clientsStart), End: l.unix(longHoldEnds)}
		etl.Running, etl.State = lock.Run{}, jobs.Succeeded
	}
	all := []*jobs.Status{etl}
	for _, j := range []struct {
		key   string
		cause jobs.State
	}{
		{"billing/invoices", jobs.Failing}, {"billing/payroll", jobs.Failing}, {"backup", jobs.Overdue},
		{"data/export", jobs.Late}, {"data/import", jobs.Late},
	} {
		status := &jobs.Status{Job: &lock.Job{Key: j.key, LastSuccess: success}, State: jobs.Succeeded}
		if l.now() >= jobsFail {
			status.State, status.Incident = j.cause, &jobs.Incident{Cause: j.cause}
		}
		all = append(all, status)
	}
	return all
}

// recordRules records some results of the rules, which Prometheus doesn't evaluate for the past.
// TestPanelsShowARealCluster has real ones.
func (l *knownLoad) recordRules() {
	alert := func(state, name, severity, labels string) {
		l.add("ALERTS", `job="`+clusterJob+`",alertstate="`+state+`",alertname="`+name+`",severity="`+severity+`",`+labels, 1)
	}
	l.add("job:ticketing_acquires:rate2m", `job="`+clusterJob+`"`, 0)
	alert("pending", "TicketingQuorumAtRisk", "critical", "")
	if l.now() >= jobsFail && l.now() < allDie {
		alert("firing", "TicketingJobFailing", "warning", `prefix="billing/*",key="billing/invoices"`)
		alert("firing", "TicketingJobFailing", "warning", `prefix="billing/*",key="billing/payroll"`)
		alert("firing", "TicketingCertificateExpiring", "warning", `instance="c",use="admin"`)
	}
	if l.now() >= allDie && l.now() < targetsVanish {
		alert("firing", "TicketingAllDown", "critical", "")
	}
}
