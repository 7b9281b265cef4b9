package httpapi

import (
	"encoding/gob"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
	"unsafe"
	"weak"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
)

// smallWindow replaces batchRenewals, so that one batch can fill the window.
const smallWindow = 200

// withSlowCommits runs a test at a leader that holds the key k, and commits only when the test says so.
func withSlowCommits(t *testing.T, test func(n *testNode, log *slowLog)) {
	synctest.Test(t, func(t *testing.T) {
		n, log := startLeader(t, Config{}, nil)
		time.Sleep(service.Regroup)
		p := n.claim(1, longLease)
		log.commit()
		p.want(200)
		n.api.lanes[wire.OpRenew].window.size = smallWindow
		test(n, log)

		synctest.Wait()
		for _, l := range n.api.lanes {
			if l.window.used != 0 || l.window.waiting.Len() != 0 || l.memory.used.Load() != 0 {
				t.Errorf("batches still use %d slots and %d bytes", l.window.used, l.memory.used.Load())
			}
		}
		if len(n.api.copies.lent) != 0 {
			t.Errorf("%d entries are still offered to copies", len(n.api.copies.lent))
		}
	})
}

// commitsUntil returns how many commits it takes until all requests are answered.
func (l *slowLog) commitsUntil(requests ...*pending) (commits int) {
	for _, p := range requests {
		for ; !isClosed(p.done); commits++ {
			l.commitOne()
		}
	}
	return commits
}

// batchTask returns the task of a batch that has just arrived.
func batchTask(t *testing.T, entries int) *task {
	batch := &task{call: call{Body: []byte(copiesOf(firstEntry, entries))}, operation: operations["renew"]}
	if err := batch.parse(time.Now()); err != nil {
		t.Fatal(err)
	}
	return batch
}

func TestEntriesOfABatchShareCommits(t *testing.T) {
	withSlowCommits(t, func(n *testNode, log *slowLog) {
		for _, entries := range []int{2, smallWindow, maxBatchEntries} {
			p := n.post("renew", copiesOf(firstEntry, entries))
			most := (entries + smallWindow - 1) / smallWindow
			if commits := log.commitsUntil(p); commits > most {
				t.Errorf("%d entries took %d commits", entries, commits)
			}
			p.wantCodes(map[string]int{codeOK: entries})
		}
	})
}

func TestFullBatchesDelayNeitherSingleRenewalsNorSmallBatches(t *testing.T) {
	withSlowCommits(t, func(n *testNode, log *slowLog) {
		var full []*pending
		for i := range 5 {
			full = append(full, n.post("renew", renewalsFrom(i*maxBatchEntries, maxBatchEntries)))
		}
		log.commitOne()
		single, small := n.post("renew", firstEntry), n.post("renew", copiesOf(firstEntry, 30))
		st := n.service.Stats()
		if st.Renewals != smallWindow+1 {
			t.Errorf("the service has %d renewals", st.Renewals)
		}
		if commits := log.commitsUntil(single, small); commits > 2 {
			t.Errorf("they took %d commits", commits)
		}
		single.want(200)
		small.wantCodes(map[string]int{codeOK: 30})

		log.commitsUntil(full...)
		for _, p := range full {
			p.wantCodes(map[string]int{codeOK: maxBatchEntries})
		}
	})
}

func TestAbandonedBatchesStopAndStayWithinTheWindow(t *testing.T) {
	withSlowCommits(t, func(n *testNode, log *slowLog) {
		full := copiesOf(firstEntry, maxBatchEntries)
		for range 3 {
			n.post("renew", full).hangUp()
			synctest.Wait()
		}
		if got := n.service.Stats().Renewals; got != smallWindow {
			t.Errorf("the service has %d renewals", got)
		}
		live := n.post("renew", batchOf(firstEntry))
		log.commitOne()
		if got := n.service.Stats().Renewals; got != 1 {
			t.Errorf("the free slot didn't go to the batch whose client waits: the service has %d renewals", got)
		}
		log.commitsUntil(live)
		if got := n.service.Stats().Renewals; got != 0 {
			t.Errorf("the service got %d further renewals", got)
		}
	})
}

func TestBatchKeepsItsDecidedResultsIfTheLeaderFails(t *testing.T) {
	for name, test := range map[string]struct {
		fail  func(*service.Service)
		takes time.Duration
	}{
		"deposed":      {func(s *service.Service) { s.Follow("") }, 0},
		"lost entry":   {(*service.Service).Lost, 0},
		"hanging disk": {func(*service.Service) {}, answerTime},
	} {
		t.Run(name, func(t *testing.T) {
			withSlowCommits(t, func(n *testNode, log *slowLog) {
				start := time.Now()
				begun := n.post("renew", renewalsFrom(0, maxBatchEntries))
				log.commitOne()
				undecided := n.post("renew", batchOf(firstEntry, "{}"))
				test.fail(n.service)
				begun.wantCodes(map[string]int{codeOK: smallWindow, codeUnknown: maxBatchEntries - smallWindow})
				if took := time.Since(start); took != test.takes {
					t.Errorf("answered after %v", took)
				}
				undecided.want(503, "code=unknown")
			})
		})
	}
}

func TestBatchEndsAtItsDeadlineWhileTheServiceMakesItWait(t *testing.T) {
	withSlowCommits(t, func(n *testNode, _ *slowLog) {
		other := n.service.Open(silentSink{}, lock.Holder{})
		defer n.service.Leave(other)
		for range wire.MaxRenewalsInFlight {
			n.service.Renew(other, "other", 1, time.Second)
		}
		for n.service.Stats().Releases < wire.MaxReleasesInFlight {
			n.service.Release(other, "other", 1)
		}
		start := time.Now()
		renewals, releases := n.post("renew", batchOf(firstEntry)), n.post("release", batchOf(firstEntry))
		for _, p := range []*pending{renewals, releases} {
			p.want(503, "code=unknown")
			if took := time.Since(start); took != answerTime {
				t.Errorf("answered after %v", took)
			}
		}
	})
}

type silentSink struct{}

func (silentSink) Deliver(service.Answer)        {}
func (silentSink) End(service.EndReason, string) {}
func (silentSink) Flush()                        {}
func (silentSink) Leader(string)                 {}

func TestOnlyLargeBatchesAreRefusedForLackOfMemory(t *testing.T) {
	anywhere(t, func(t *testing.T, n *testNode) {
		n.claim(1, longLease).want(200)
		manyEntries, longBody := copiesOf("{}", maxBatchEntries), firstEntry+strings.Repeat(" ", freeMemory)
		others := n.api.openAccount(wire.OpRenew)
		if !others.add(freeMemory + batchMemory) {
			t.Fatal("the pool is too small")
		}
		others.add(1) // a refused request counts until it has its answer
		n.post("renew", manyEntries).want(413, "code=too_large")
		n.post("renew", longBody).want(413, "code=too_large")
		n.post("renew", copiesOf(firstEntry, 100)).wantCodes(map[string]int{codeOK: 100})
		n.post("release", manyEntries).want(200) // each operation has its own memory
		output := strings.Repeat(`\u0000`, wire.MaxOutput)
		n.post("release", `{"key": "k", "token": "1", "output": "`+output+`"}`).want(200)

		others.close()
		n.post("renew", manyEntries).want(200)
		if used := n.api.lanes[wire.OpRenew].memory.used.Load(); used != 0 {
			t.Errorf("%d bytes are still counted", used)
		}
	})
}

func TestFollowerPassesOnThatItsLeaderHasNoMemoryForABatch(t *testing.T) {
	at(t, "b", func(t *testing.T, n *testNode) {
		others := n.nodes["a"].api.openAccount(wire.OpRenew)
		others.add(freeMemory + batchMemory)
		n.post("renew", copiesOf(firstEntry, maxBatchEntries)).want(413, "code=too_large")
	})
}

func TestServiceKeepsNothingOfAnAnsweredBatch(t *testing.T) {
	at(t, "a", func(t *testing.T, n *testNode) {
		entries := weak.Make(&n.api.decideEntries(t.Context(), batchTask(t, 1))[0])
		n.post("renew", firstEntry).want(410) // the service remembers its last entry
		runtime.GC()
		if entries.Value() != nil {
			t.Error("the batch's session is still open")
		}
	})
}

func TestLargeRenewalsHaveTheirOwnQueueOnAStream(t *testing.T) {
	u := newOutbox[*call]()
	for name := range operations {
		got := u.queueFor(name, make([]byte, maxBatchBody))
		if (got == u.bulkRenewals) != (name == "renew") || got == u.queue {
			t.Errorf("a large %s is in the wrong queue", name)
		}
	}
}

func TestSingleRenewalOvertakesLargeBatchesOnASlowStream(t *testing.T) {
	at(t, "b", func(t *testing.T, n *testNode) {
		link := newPipes()
		n.nodes["a"].link = link
		for range 5 {
			n.post("renew", batchOf(firstEntry)+strings.Repeat(" ", maxBatchBody/2))
		}
		conn, _ := link.Accept()
		defer conn.Close()
		synctest.Wait()
		n.post("renew", firstEntry)

		var bodies []string
		for dec := gob.NewDecoder(conn); len(bodies) < 6; {
			var c call
			if err := dec.Decode(&c); err != nil {
				t.Fatal(err)
			}
			bodies = append(bodies, string(c.Body))
		}
		place := slices.Index(bodies, firstEntry)
		if place > 2 { // one batch was being written, and one may share its write
			t.Errorf("%d batches came first", place)
		}
	})
}

func TestReplyToARenewalOvertakesLargeRepliesOnASlowStream(t *testing.T) {
	at(t, "a", func(t *testing.T, n *testNode) {
		conn, _ := n.link.dial(t.Context(), "", "")
		defer conn.Close()
		enc := gob.NewEncoder(conn)
		send := func(id uint64, operation, body string) {
			enc.Encode(call{ID: id, Operation: operation, Body: []byte(body), Client: digest(testTokens[0].Secret)})
			synctest.Wait()
		}
		const batches = 5
		for id := range uint64(batches) {
			send(id, "acquire", batchOf(freeKeys(fmt.Sprint(id, "-"), maxBatchEntries)...))
		}
		send(batches, "renew", firstEntry)

		var ids []uint64
		for dec := gob.NewDecoder(conn); len(ids) <= batches; {
			var a reply
			if err := dec.Decode(&a); err != nil {
				t.Fatal(err)
			}
			ids = append(ids, a.ID)
		}
		place := slices.Index(ids, batches)
		if place > 2 { // one reply was being written, and one may share its write
			t.Errorf("%d large replies came first", place)
		}
	})
}

func TestBatchCountsTheMemoryOfItsAnswers(t *testing.T) {
	at(t, "a", func(t *testing.T, n *testNode) {
		const entries = 10
		batch := &task{call: call{Body: []byte(batchOf(freeKeys("k", entries)...))}, operation: operations["acquire"]}
		if err := batch.parse(time.Now()); err != nil {
			t.Fatal(err)
		}
		answers := map[*wire.Fields]bool{}
		for _, e := range n.api.decideEntries(t.Context(), batch) {
			answers[e.answer.Ext] = true
		}
		used := entries*int(unsafe.Sizeof(entry{})) + len(answers)*int(unsafe.Sizeof(wire.Fields{}))
		if counted := batch.batchSize() - len(batch.Body); counted < used {
			t.Errorf("the entries use %d bytes, but count as %d", used, counted)
		}
	})
}
