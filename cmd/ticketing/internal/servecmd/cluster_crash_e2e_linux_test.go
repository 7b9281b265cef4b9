//go:build e2e

package servecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/lockcli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/core/coretest"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// The workload of this test.
const (
	workloadClients = 64
	workloadKeys    = 32
	// maxPause is the longest pause of a client between two pairs. It limits the number of operations,
	// because the memory for checking the history of a key grows with their square.
	maxPause = 300 * time.Millisecond
	maxHold  = 3 * time.Millisecond
	// One in abandonEvery grants is not released, so its lease expires.
	abandonEvery = 100
	// One in cancelEvery acquires is cancelled early. One in renewEvery grants is renewed.
	cancelEvery   = 5
	renewEvery    = 3
	workloadLease = 2 * time.Second
	// workloadWait is much longer than a key can stay held. A lease takes 2 s. Each change of leader
	// extends it by one second and the time without a leader.
	workloadWait = 60 * time.Second
)

// grant is a grant, with the times at which its acquire started and ended.
type grant struct {
	key        string
	token      uint64
	start, end time.Duration
}

// workload runs the clients and records their operations.
type workload struct {
	t       *testing.T
	began   time.Time
	history *coretest.History
	stop    context.CancelFunc
	running sync.WaitGroup
	held    [workloadKeys]atomic.Pointer[client.Ticket]

	mu     sync.Mutex
	grants []grant
}

// startWorkload starts the clients. Each has its own broker for all nodes.
func startWorkload(t *testing.T, c *clitest.Cluster, seed uint64) *workload {
	t.Helper()
	ctx, stop := context.WithCancel(t.Context())
	w := &workload{t: t, began: time.Now(), history: coretest.NewHistory(), stop: stop}
	t.Cleanup(func() { w.end() })
	for id := range workloadClients {
		broker := c.Broker()
		random := rand.New(rand.NewPCG(seed, uint64(id)))
		w.running.Go(func() {
			for ctx.Err() == nil {
				w.pair(ctx, broker, id, random)
				lockcli.Sleep(ctx, time.Duration(random.Int64N(int64(maxPause))))
			}
		})
	}
	return w
}

// end waits until each client has finished its pair, and stops them.
func (w *workload) end() {
	w.stop()
	w.running.Wait()
}

func workloadKey(k int) string { return fmt.Sprintf("order-%d", k) }

// pair acquires a random key, holds it for a moment, sometimes renews it, and releases it.
func (w *workload) pair(ctx context.Context, broker *client.Broker, id int, random *rand.Rand) {
	k := random.IntN(workloadKeys)
	acquire := &coretest.Operation{Client: id, Key: workloadKey(k), Wait: workloadWait, Lease: workloadLease}
	w.history.Begin(acquire)
	start := time.Since(w.began)
	// Don't use the context of the test: operations in flight at its end must get their result.
	timeout, cancel := context.Background(), context.CancelFunc(func() {})
	if random.IntN(cancelEvery) == 0 {
		timeout, cancel = context.WithTimeout(timeout, time.Duration(random.Int64N(int64(maxPause))))
	}
	ticket, err := broker.Acquire(timeout, workloadKey(k), workloadWait, workloadLease, 0)
	cancel()
	if err != nil {
		w.history.End(acquire, acquired(err), 0)
		if errors.Is(err, client.ErrTimeout) && !errors.Is(err, client.ErrIndeterminate) {
			w.t.Errorf("client %d: acquire %s timed out after %s: the key was not released, or the waiter was lost (%v)", id, workloadKey(k), workloadWait, err)
		}
		return
	}
	w.history.End(acquire, coretest.Granted, ticket.Token())
	w.note(grant{workloadKey(k), ticket.Token(), start, time.Since(w.began)})
	if before := w.held[k].Swap(ticket); before != nil && before.Remaining() > 0 && ticket.Remaining() > 0 {
		w.t.Errorf("%s has two holders, with the tokens %d and %d", workloadKey(k), before.Token(), ticket.Token())
	}
	lockcli.Sleep(ctx, time.Duration(random.Int64N(int64(maxHold))))
	if random.IntN(renewEvery) == 0 {
		renew := &coretest.Operation{Client: id, Key: workloadKey(k), Token: ticket.Token(), Lease: workloadLease}
		w.history.Begin(renew)
		w.history.End(renew, grantOutcome(ticket.Renew(context.Background(), workloadLease), coretest.Renewed), ticket.Token())
	}
	if random.IntN(abandonEvery) == 0 {
		ticket.Detach() // it stays in w.held, so that a second holder before its lease expires is an error
		return
	}
	w.held[k].CompareAndSwap(ticket, nil)
	release := &coretest.Operation{Client: id, Key: workloadKey(k), Token: ticket.Token()}
	w.history.Begin(release)
	err = ticket.Release(context.Background())
	w.history.End(release, grantOutcome(err, coretest.Released), ticket.Token())
}

func (w *workload) note(g grant) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.grants = append(w.grants, g)
}

// acquired returns the outcome of a failed acquire, as far as its client knows.
func acquired(err error) coretest.Outcome {
	switch {
	case errors.Is(err, client.ErrIndeterminate):
		return coretest.Unknown
	case errors.Is(err, client.ErrTimeout):
		return coretest.TimedOut
	}
	return coretest.Busy // all other errors mean that the lock was not granted
}

// grantOutcome returns the outcome of a release or a renewal, as far as its client knows. success is the
// outcome if err is nil. If an earlier attempt may have released the lock, the outcome is unknown.
func grantOutcome(err error, success coretest.Outcome) coretest.Outcome {
	switch {
	case err == nil:
		return success
	case errors.Is(err, client.ErrNotCurrent) && !errors.Is(err, client.ErrIndeterminate):
		return coretest.NotCurrent
	}
	return coretest.Unknown
}

// check checks the recorded history against the model of a lock.
func (w *workload) check() {
	w.t.Helper()
	count := w.history.Count()
	w.t.Logf("outcomes: %v", count)
	if count[coretest.Granted] < workloadClients {
		w.t.Errorf("got only %d grants, want at least %d", count[coretest.Granted], workloadClients)
	}
	if err := coretest.CheckModel(w.history.Operations()); err != nil {
		w.t.Error(err)
	}
	w.checkTokens()
}

// checkTokens checks that tokens increase over all keys: if an acquire started after another one had ended,
// its token is greater.
func (w *workload) checkTokens() {
	w.mu.Lock()
	defer w.mu.Unlock()
	byStart, byEnd := slices.Clone(w.grants), slices.Clone(w.grants)
	slices.SortFunc(byStart, func(a, b grant) int { return cmp.Compare(a.start, b.start) })
	slices.SortFunc(byEnd, func(a, b grant) int { return cmp.Compare(a.end, b.end) })
	highest, seen := grant{}, 0
	for _, g := range byStart {
		for ; byEnd[seen].end < g.start; seen++ { // stops before g itself
			if byEnd[seen].token > highest.token {
				highest = byEnd[seen]
			}
		}
		if g.token <= highest.token {
			w.t.Errorf("%s, acquired from %s on, got token %d, but %s already had token %d at %s",
				g.key, g.start, g.token, highest.key, highest.token, highest.end)
		}
	}
}

// checkFreeAgain checks that all keys can be acquired after the leases have expired.
func (w *workload) checkFreeAgain(broker *client.Broker) {
	w.t.Helper()
	for k := range workloadKeys {
		ticket, err := broker.Acquire(w.t.Context(), workloadKey(k), workloadWait, workloadLease, 0)
		if err != nil {
			w.t.Errorf("%s is still held: %v", workloadKey(k), err)
			continue
		}
		ticket.Close()
	}
}

// seedOf returns a new random seed and logs it. The variable SEED overrides it, to repeat a run.
func seedOf(t *testing.T) uint64 {
	seed := uint64(time.Now().UnixNano())
	if s, err := strconv.ParseUint(os.Getenv("SEED"), 10, 64); err == nil {
		seed = s
	}
	t.Logf("SEED=%d", seed)
	return seed
}

// workloadKills returns the number of times that the leader is killed.
func workloadKills() int {
	if testing.Short() {
		return 4
	}
	return 20
}

// While 64 clients use a cluster, its nodes are killed, stopped and started, alone and all together. The
// clients' history must stay correct.
func TestLocksStayCorrectWhenNodesCrash(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 3, 0, clitest.DefaultTimers...)
	seed := seedOf(t)
	w := startWorkload(t, c, seed)
	probe := c.Broker()
	var failovers []time.Duration
	next := func(since time.Time) { failovers = append(failovers, nextTicket(t, probe, since)) }

	for range workloadKills() {
		leader := c.Serving()
		leader.Kill()
		next(time.Now())
		leader.Start()
		leader.AwaitReady()
		time.Sleep(maxPause) // let the clients work with this leader
	}
	median := summary(failovers)
	t.Logf("time to the next grant after the leader was killed: %s", median)

	leader := c.Serving()
	leader.Freeze()
	stopped := time.Now()
	t.Logf("after the leader was stopped (SIGSTOP): %s", nextTicket(t, probe, stopped).Round(time.Millisecond))
	time.Sleep(time.Until(stopped.Add(10 * time.Second)))
	leader.Thaw()
	time.Sleep(time.Second)
	leader.AwaitReady()

	c.Kill()
	killed := time.Now()
	for _, n := range c.Nodes {
		n.Start()
	}
	t.Logf("after all nodes were killed and started: %s", nextTicket(t, probe, killed).Round(time.Millisecond))
	time.Sleep(time.Second)

	w.end()
	w.check()
	w.checkFreeAgain(probe)
}

// nextTicket returns the time from since until a client gets its next grant.
func nextTicket(t *testing.T, broker *client.Broker, since time.Time) time.Duration {
	t.Helper()
	var took time.Duration
	testenv.Await(t, "a grant", func() bool {
		ticket, err := broker.Acquire(t.Context(), fmt.Sprintf("probe-%d", since.UnixNano()), 10*time.Second, workloadLease, 0)
		if err != nil {
			return false
		}
		took = time.Since(since)
		ticket.Close()
		return true
	})
	return took
}

// summary formats the median, the minimum and the maximum.
func summary(times []time.Duration) string {
	slices.Sort(times)
	return fmt.Sprintf("median %s, %s to %s, of %d", times[len(times)/2].Round(time.Millisecond),
		times[0].Round(time.Millisecond), times[len(times)-1].Round(time.Millisecond), len(times))
}
