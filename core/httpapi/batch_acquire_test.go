package httpapi

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
)

const patient = `"wait": "1m"`

// acquireOf returns an acquire with claim number i, and further fields.
func acquireOf(key string, i int, fields string) string {
	return fmt.Sprintf(`{"key": %q, "claim": %q, %s}`, key, claimText(i), fields)
}

// freeKeys returns n acquires of different keys.
func freeKeys(prefix string, n int) (entries []string) {
	for i := range n {
		entries = append(entries, acquireOf(fmt.Sprint(prefix, i), 1, patient))
	}
	return entries
}

func orderedBatchOf(entries ...string) string {
	return withField(`"ordered": true`, batchOf(entries...))
}

func withField(field, body string) string { return strings.Replace(body, "{", "{"+field+", ", 1) }

// wantResults waits for the results of a batch, and compares their codes.
func (p *pending) wantResults(want ...string) (results []map[string]any) {
	p.t.Helper()
	var got []string
	for _, one := range p.want(200)["results"].([]any) {
		result := one.(map[string]any)
		code, failed := result["code"].(string)
		if !failed {
			code = codeOK
		}
		results, got = append(results, result), append(got, code)
	}
	if !slices.Equal(got, want) {
		p.t.Fatalf("got the results %v, want %v", got, want)
	}
	return results
}

func (n *testNode) wantHolders(key string, want int) {
	n.t.Helper()
	n.post("holders", fmt.Sprintf(`{"key": %q}`, key)).want(200, fmt.Sprint("count=", want))
}

// outcome is what a client, the metrics and the events show of some requests.
type outcome struct {
	bodies []any
	counts map[string]int
	events []any
}

// wantSameOutcome sends entries singly to one cluster, and as a batch to another. Both begin with prepare.
func wantSameOutcome(t *testing.T, operation string, prepare func(*testNode), entries []string) {
	run := func(id string, send func(*testNode) []any) (o outcome) {
		at(t, id, func(_ *testing.T, n *testNode) {
			n.beginLife(testIdentity)
			prepare(n)
			n.service.SetNamespaces([]service.Namespace{{Prefix: "web/", Clients: []string{"web"}}})
			time.Sleep(time.Second)
			n.answers.take()
			o.bodies, o.counts = send(n), n.answers.take()
			for _, entry := range entries {
				r, _ := parsed(operations[operation], []byte(entry), noon)
				acquired, _ := n.acquires.Load(r.key)
				released, _ := n.releases.Load(r.key)
				a, _ := acquired.(service.AcquireEvent)
				b, _ := released.(service.ReleaseEvent)
				o.events = append(o.events, a.Result, a.Holder, a.Token, a.Lease, b.Token, b.Holder)
			}
		})
		return o
	}
	for _, id := range []string{"a", "b"} {
		want := run(id, func(n *testNode) (bodies []any) {
			for _, entry := range entries {
				bodies = append(bodies, n.post(operation, withField(`"name": "web-3"`, entry)).body)
			}
			return bodies
		})
		got := run(id, func(n *testNode) []any {
			return n.post(operation, withField(`"name": "web-3"`, batchOf(entries...))).want(200)["results"].([]any)
		})
		if !reflect.DeepEqual(got.bodies, want.bodies) || !reflect.DeepEqual(got.events, want.events) {
			t.Errorf("at %s:\ngot  %v\nwant %v", id, got, want)
		}
		if id == "a" && !maps.Equal(got.counts, want.counts) { // a follower doesn't forward an invalid single request
			t.Errorf("counted %v, want %v", got.counts, want.counts)
		}
	}
}

func TestEachEntryHasTheOutcomeOfASingleAcquire(t *testing.T) {
	wantSameOutcome(t, "acquire", func(n *testNode) {
		n.post("acquire", `{"key": "held", "name": "web-1"}`).want(200)
		n.post("acquire", acquireOf("own", 1, longLease)).want(200)
		n.post("cancel", acquireOf("canceled", 1, `"name": "n"`)).want(200)
	}, []string{
		acquireOf("free", 1, `"lease": "1m", "stoppable": true, "minimum": "1s", "holding": ["1"]`),
		acquireOf("held", 1, longLease),
		acquireOf("own", 1, longLease),
		acquireOf("canceled", 1, longLease),
		acquireOf("semaphore", 1, `"slots": 2, "note": "here"`),
		acquireOf("semaphore", 2, `"slots": 2`),
		acquireOf("semaphore", 3, `"slots": 2`),
		acquireOf("shared", 1, `"shared": true`),
		acquireOf("web/k", 1, longLease),
		acquireOf("invalid", 1, `"slots": 2, "minimum": "1s"`),
		acquireOf("invalid", 1, `"wait": "2h"`),
	})
}

func TestEachEntryHasTheOutcomeOfASingleRelease(t *testing.T) {
	wantSameOutcome(t, "release", func(n *testNode) {
		for _, key := range []string{"k", "repeated", "other", "web/k", "cooling"} {
			n.post("acquire", fmt.Sprintf(`{"key": %q}`, key)).want(200)
		}
		n.post("release", `{"key": "repeated", "token": "2", "name": "web-3"}`).want(200)
		n.post("release", `{"key": "other", "token": "3", "name": "web-4"}`).want(200)
	}, []string{
		firstEntry, firstEntry,
		`{"key": "repeated", "token": "2"}`,
		`{"key": "other", "token": "3"}`,
		`{"key": "web/k", "token": "4"}`,
		`{"key": "cooling", "token": "5", "outcome": "failed", "cooldown": "1m"}`,
		`{"key": "cooling", "token": "5", "outcome": "failed"}`,
		`{"key": "k", "token": "99"}`,
		`{"key": "k", "token": 1}`,
	})
}

func TestEntriesCarryWhatSingleRequestsHaveInHeaders(t *testing.T) {
	anywhere(t, func(t *testing.T, n *testNode) {
		const traced = `"traceparent": "` + someTrace + `", "tracestate": "a=b"`
		ignored := []string{"Traceparent", someTrace, "Ticketing-Errored", "true", "Ticketing-Idle-Ms", "9"}
		acquires := batchOf(acquireOf("k", 1, traced), acquireOf("plain", 1, `"traceparent": null`))
		n.post("acquire", acquires, ignored...).wantResults(codeOK, codeOK)
		releases := batchOf(withField(traced+`, "errored": true, "idle_ms": 7`, firstEntry),
			`{"key": "plain", "token": "2", "errored": "yes", "idle_ms": -1}`)
		n.post("release", releases, ignored...).wantResults(codeOK, codeOK)

		for key, has := range map[string]bool{"k": true, "plain": false} {
			acquired, _ := n.acquires.Load(key)
			released, _ := n.releases.Load(key)
			a, r := acquired.(service.AcquireEvent), released.(service.ReleaseEvent)
			trace := traceOf(someTrace)
			got := []bool{a.Trace == trace, a.TraceState == "a=b", r.Trace == trace, r.Errored}
			if slices.Contains(got, !has) {
				t.Errorf("%s: got %+v and %+v", key, a, r)
			}
		}
		batch, headers := &task{operation: operations["release"], request: request{op: wire.OpRelease}}, new(call)
		err := batch.parseEntry(value(withField(`"idle_ms": 7`, firstEntry)), new(request), headers)
		if err != nil || headers.Idle != 7*time.Millisecond {
			t.Errorf("got the idle time %v, %v", headers.Idle, err)
		}
	})
}

func TestWaitingEntryKeepsItsPlaceAndOvertakesNobody(t *testing.T) {
	anywhere(t, func(t *testing.T, n *testNode) {
		n.claim(1, longLease).want(200)
		earlier := n.claim(2, patient)
		start := time.Now()
		batch := batchOf(acquireOf("k", 3, patient), acquireOf("free", 3, patient))
		results := n.post("acquire", batch).wantResults(codeWaiting, codeOK)
		if results[0]["stamp"] == nil || time.Since(start) > 0 {
			t.Errorf("got %v after %v", results[0], time.Since(start))
		}
		n.claim(4, patient)
		time.Sleep(linger - time.Millisecond)
		n.wantWaiters(3)

		n.release(1)
		earlier.want(200, "token=3")
		n.release(3) // grants the key between two requests of the claim
		n.claim(3, patient).want(200, "token=4")
	})
}

func TestWaitingEntryLeavesItsQueueWithoutAnotherRequest(t *testing.T) {
	anywhere(t, func(_ *testing.T, n *testNode) {
		n.claim(1, longLease).want(200)
		n.post("acquire", batchOf(acquireOf("k", 2, patient))).wantResults(codeWaiting)
		time.Sleep(linger)
		n.wantWaiters(0)

		n.post("acquire", batchOf(acquireOf("k", 3, patient))).wantResults(codeWaiting)
		n.nodes["a"].api.SetTokens(testTokens[1:])
		n.wantWaiters(0)
	})
}

func TestOrderedBatchStopsAtTheFirstEntryThatIsNotGranted(t *testing.T) {
	for code, entry := range map[string]string{
		codeWaiting:      acquireOf("k", 2, patient),
		codeHeld:         acquireOf("k", 2, longLease),
		wire.CodeInvalid: `{"key": "without-claim"}`,
		codeTooLarge:     acquireOf("long", 2, patient+strings.Repeat(" ", maxBody)),
	} {
		for _, window := range []int{1, 2, batchAcquires} {
			at(t, "b", func(_ *testing.T, n *testNode) {
				n.nodes["a"].api.lanes[wire.OpAcquire].window.size = window
				n.claim(1, longLease).want(200)
				batch := orderedBatchOf(acquireOf("a", 2, patient), entry, acquireOf("z", 2, patient), "{}")
				n.post("acquire", batch).wantResults(codeOK, code, codeNotTried, codeNotTried)
				n.wantHolders("z", 0)
			})
		}
	}
}

func TestBatchOfAcquiresIsRefusedAsAWhole(t *testing.T) {
	anywhere(t, func(t *testing.T, n *testNode) {
		n.beginLife(testIdentity)
		other := testIdentity
		other.Origin++
		batch := orderedBatchOf(freeKeys("k", 2)...)
		n.post("acquire", batch, identityHeader, other.String()).want(503, "code=other_cluster")
		n.post("acquire", batch, "Authorization", "Bearer wrong").want(401)
		n.post("acquire", withField(patient, batch)).want(400, "code=invalid")
		n.post("acquire", batch+strings.Repeat(" ", maxBatchBody)).want(413)
		n.post("acquire", `{"key": "k0"}`+strings.Repeat(" ", maxBody)).want(413)
		n.post("release", firstEntry+strings.Repeat(" ", maxReleaseBody)).want(413)
		n.wantHolders("k0", 0)

		p := n.post("acquire", batch, identityHeader, testIdentity.String())
		p.wantResults(codeOK, codeOK)
		if got := p.header.Get(identityHeader); got != testIdentity.String() {
			t.Errorf("got the identity %q", got)
		}
		n.service.Drain()
		n.post("acquire", batch).want(503, "code=no_leader")
		n.post("release", batchOf(`{"key": "k0", "token": "1"}`)).wantResults(codeOK)
	})
}

func TestAcquiresAndReleasesOfABatchShareOneCommit(t *testing.T) {
	withSlowCommits(t, func(n *testNode, log *slowLog) {
		const keys = 100
		acquires := n.post("acquire", orderedBatchOf(freeKeys("k", keys)...))
		commits := log.commitsUntil(acquires)
		allOK := slices.Repeat([]string{codeOK}, keys)
		var entries []string
		for _, g := range acquires.wantResults(allOK...) {
			entries = append(entries, fmt.Sprintf(`{"key": %q, "token": %q}`, g["key"], g["token"]))
		}
		releases := n.post("release", batchOf(entries...))
		commits += log.commitsUntil(releases)
		releases.wantResults(allOK...)
		if commits != 2 {
			t.Errorf("they took %d commits", commits)
		}
	})
}

// The lease of a grant begins when its entry of the log is proposed. Only the time before that may be added.
func TestGrantIsValidForTheTimeThatItsEntryHasWaitedForTheWindow(t *testing.T) {
	withSlowCommits(t, func(n *testNode, log *slowLog) {
		n.api.lanes[wire.OpAcquire].window.size = 1
		p := n.post("acquire", batchOf(freeKeys("k", 2)...))
		for range 2 {
			time.Sleep(time.Second)
			log.commitOne()
		}
		results := p.wantResults(codeOK, codeOK)
		if results[0]["valid_ms"] != 30000.0 || results[1]["valid_ms"] != 30999.0 {
			t.Errorf("got %v", results)
		}
	})
}

func TestFullBatchesLeaveRoomForRenewalsAndSingleRequests(t *testing.T) {
	withSlowCommits(t, func(n *testNode, log *slowLog) {
		var acquires []*pending
		for i := range 3 {
			acquires = append(acquires, n.post("acquire", batchOf(freeKeys(fmt.Sprint(i, "-"), maxBatchEntries)...)))
		}
		releases := n.post("release", copiesOf(`{"key": "other", "token": "1"}`, maxBatchEntries))
		renewals := n.post("renew", copiesOf(firstEntry, 10))
		single := n.post("acquire", `{"key": "single"}`)
		st := n.service.Stats()
		if st.Acquires != batchAcquires+1 || st.Renewals != 10 {
			t.Errorf("the service has %+v", st)
		}
		log.commitsUntil(append(acquires, releases, renewals, single)...)
		for _, p := range acquires {
			p.wantCodes(map[string]int{codeOK: maxBatchEntries})
		}
		releases.wantCodes(map[string]int{codeNotCurrent: maxBatchEntries})
		single.want(200)
	})
}

func TestClientThatLeavesGetsNoLockButItsReleasesGoOn(t *testing.T) {
	withSlowCommits(t, func(n *testNode, log *slowLog) {
		n.post("renew", firstEntry) // the batch must wait for this commit
		n.post("acquire", batchOf(acquireOf("k", 2, patient), acquireOf("free", 2, patient))).hangUp()
		n.wantWaiters(0)
		entries := slices.Repeat([]string{`{"key": "other", "token": "1"}`}, batchReleases)
		n.post("release", batchOf(append(entries, firstEntry)...)).hangUp()
		synctest.Wait()
		for log.inFlight.Load() != nil {
			log.commitOne()
		}
		p := n.post("acquire", batchOf(acquireOf("k", 3, longLease), acquireOf("free", 3, longLease)))
		log.commitsUntil(p)
		p.wantResults(codeOK, codeOK)
	})
}

func TestUnansweredEntriesAreUnknown(t *testing.T) {
	withSlowCommits(t, func(n *testNode, _ *slowLog) {
		batch := orderedBatchOf(acquireOf("free", 2, patient), acquireOf("k", 2, patient), acquireOf("z", 2, patient))
		n.post("acquire", batch).want(503, "code=unknown")
		n.wantWaiters(0)
	})
}

func TestRepeatOfAnUnansweredReleaseIsNotCalledALoss(t *testing.T) {
	withSlowCommits(t, func(n *testNode, log *slowLog) {
		batch := withField(`"name": "web-3"`, batchOf(firstEntry))
		n.post("release", batch).want(503, "code=unknown")
		log.commit()
		repeat := n.post("release", batch)
		log.commitsUntil(repeat)
		result := repeat.wantResults(codeNotCurrent)[0]
		if result["known_ms"] != 0.0 {
			t.Errorf("got %v", result)
		}
	})
}

func TestBatchOfAcquiresEndsWithItsClientToken(t *testing.T) {
	withSlowCommits(t, func(n *testNode, log *slowLog) {
		n.post("renew", firstEntry) // the batch must wait for this commit
		p := n.post("acquire", batchOf(acquireOf("free", 2, patient)))
		n.api.SetTokens(testTokens[1:])
		synctest.Wait()
		for log.inFlight.Load() != nil {
			log.commitOne()
		}
		p.want(401)
		if held := n.service.Stats().Held; held != 1 {
			t.Errorf("%d keys are held", held)
		}
	})
}
