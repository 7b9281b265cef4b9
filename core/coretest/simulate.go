package coretest

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"runtime/pprof"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/replica"
)

// Simulation is a workload on a cluster, with a schedule of faults.
type Simulation struct {
	Config
	Workload
	Schedule
	Length time.Duration // how long faults are injected, in fake time

	upgrades bool // the nodes begin with data of a low feature level, which they must raise during the faults
}

const (
	// settleTime is how long a healed cluster has to elect a leader and to finish all operations.
	settleTime = 15 * time.Second
	// healTimeout is how long all nodes of a healed cluster may take to catch up, and the operator to finish.
	healTimeout = time.Minute
	// retryPause is the time before a check or a command is repeated.
	retryPause = 300 * time.Millisecond
	// snapshotInterval and snapshotThreshold are low, so that snapshots are frequent.
	snapshotInterval  = 3 * time.Second
	snapshotThreshold = 16
	// commitSlack is how much the commits of a grant and of its end may delay the end of a lease.
	commitSlack = 13 * time.Second
	// timeoutSlack is how much longer than its wait an acquire may take. It covers an elected
	// leader that does not serve, an entry without an outcome, and a pause.
	timeoutSlack = 25 * time.Second
)

// DefaultSimulation returns a simulation of three or five nodes, or of a single server, depending on the seed.
func DefaultSimulation(seed uint64) Simulation {
	if seed%23 >= 19 {
		return singleSimulation(seed)
	}
	return clusterSimulation(seed)
}

func clusterSimulation(seed uint64) Simulation {
	faults := Faults
	if seed/2%4 == 0 {
		faults = slices.Concat(faults, tailFaults)
	}
	s := Simulation{
		Config: Config{Seed: seed, Nodes: 3 + 2*int(seed%2)},
		Workload: Workload{
			Clients: 8, Keys: 6, Claims: seed%3 > 0,
			MaxWait: 6 * time.Second, MaxLease: 5 * time.Second, MaxHold: 6 * time.Second, MaxPause: time.Second,
		},
		Schedule: Schedule{Faults: faults, MaxCalm: 6 * time.Second, MaxLasts: 12 * time.Second},
		Length:   time.Minute,
	}
	s.watchedJobs = seed%13 < 7
	s.quietPeriods = seed/2%8 == 4 // half of the runs with tailFaults
	s.upgrades = seed%17 < 3
	s.reservations = seed%19 < 10
	s.wildcards = seed%11 < 5
	s.clockSteps = s.Claims && seed%7 < 3
	if s.Options = seed%3 == 2; s.Options {
		s.Keys, s.quota = 4, []int{0, 0, 5, 4, 3}[seed%5]
		s.Ticks = seed%4 == 1
	}
	return s
}

// simulationTimers returns the default timers, with frequent snapshots.
func simulationTimers() replica.Timers {
	t := replica.DefaultTimers()
	t.SnapshotInterval, t.SnapshotThreshold = snapshotInterval, snapshotThreshold
	return t
}

// Result is the result of a simulation.
type Result struct {
	Cluster *Cluster       // closed
	Faults  []string       // the injected faults, in order
	Err     error          // the violations found
	Events  map[string]int // how often mishaps, crashes during writes and procedures have happened
	// Lossy means that a restore or a recovery may have lost committed entries. CheckModel doesn't apply then.
	Lossy bool
}

// Run runs the simulation. The caller must call it in a new synctest bubble, and call CheckModel
// outside of it, because porcupine takes real time.
func (s Simulation) Run() (r Result) {
	random := rand.New(rand.NewPCG(s.Seed, 3))
	s.Timers = simulationTimers()
	s.Timers.SnapshotInterval >>= random.IntN(3)
	s.Timers.SnapshotThreshold >>= random.IntN(4)
	s.Timers.TrailingLogs = 1 << random.IntN(6)
	s.Timers.Grace = s.MaxLease
	c := prepare(s.Config)
	defer c.Close()
	r.Cluster, c.exited = c, c.supervise
	if s.upgrades {
		c.storeOldData(pick(random, []uint32{1, lock.RecoveryLevel, lock.IdentityLevel - 1}))
	}
	c.Heal()
	if s.upgrades {
		time.Sleep(upTo(random, 2*s.Timers.Election))
	} else if err := await(settleTime, c.agrees); err != nil {
		r.Err = fmt.Errorf("the cluster did not start in time: %w", err)
		return r
	}
	var clients sync.WaitGroup
	working, stop := context.WithCancel(context.Background())
	for i := range s.Clients {
		clients.Go(func() { s.Workload.run(working, c.NewClient(i)) })
	}
	for key := 0; s.Options && key < jobKey; key++ {
		clients.Go(func() { s.watch(working, c.NewClient(s.Clients+1+key), keyName(key)) })
	}
	for i := 0; s.watchedJobs && i < watchers; i++ {
		clients.Go(func() { s.runWatched(working, c.NewClient(s.Clients+1+jobKey+i), fmt.Sprint("watched-", i/2)) })
	}
	if s.Options {
		clients.Go(func() { c.intervene(working, rand.New(rand.NewPCG(s.Seed, 4))) })
	}
	clients.Go(func() {
		for ; working.Err() == nil; pause(working, time.Second) {
			c.checkAlarms()
			c.checkWaiters()
		}
	})
	r.Faults, r.Err = s.disturb(c, random)
	if r.Err == nil {
		r.Err = c.withDiagnosis(await(healTimeout, c.keepsUp))
	}
	stop()
	clients.Wait()
	if r.Err == nil {
		r.Err = await(settleTime, c.agrees)
	}
	if r.Err == nil {
		r.Err = s.checkRecovery(c)
	}
	if slices.ContainsFunc(c.existing(), func(n *Node) bool { return n.Runs() && n.Replica().Status().Diverged }) && c.lostToDamage() {
		c.Network.events.count("runs in which damage to a majority took a node out of service")
		r.Err = nil // the cluster may need an operator; the checks below still apply
	}
	operations := c.History.Operations()
	r.Events, r.Lossy = c.Network.events.all(), c.Ledger.hasForked()
	if r.Lossy {
		limitReservations(operations, s.Timers.Grace)
	} else {
		r.Err = errors.Join(checkCooldowns(operations, c.Ledger.Grants(), s.clockSteps), c.Ledger.watchBook.check(), r.Err)
	}
	r.Err = errors.Join(CheckAnswers(operations, c.Ledger.Grants()), c.Ledger.Err(), c.Network.rules.err(), r.Err,
		checkPeriods(operations, r.Lossy), c.History.checkStops(r.Lossy),
		c.Ledger.CheckLateness(commitSlack), CheckTimeout(operations, timeoutSlack))
	return r
}

// supervise restarts a process that has exited, like a service manager. Only a hanging disk is a reason to exit.
func (c *Cluster) supervise(n *Node, err error) {
	if !strings.Contains(err.Error(), "disk is not responding") {
		c.Ledger.Violation("%s exited: %v", n.Name, err)
		return
	}
	c.after(time.Second, n.Start)
}

// disturb injects faults for s.Length, and then heals the cluster. Two schedules run at once, so that faults
// overlap. In two of three runs, an operator works meanwhile.
func (s Simulation) disturb(c *Cluster, random *rand.Rand) (faults []string, err error) {
	var mu sync.Mutex
	log := func(what string) {
		mu.Lock()
		defer mu.Unlock()
		faults = append(faults, fmt.Sprintf("%12v: %s", time.Since(c.History.began), what))
	}
	split := func() *rand.Rand { return rand.New(rand.NewPCG(random.Uint64(), 0)) }
	ctx, cancel := context.WithTimeout(context.Background(), s.Length)
	defer cancel()
	c.Network.setMishaps(randomMishaps(split()))
	c.crashPoints.Store(new(randomCrashPoints(random)))
	var schedules, operating sync.WaitGroup
	for _, random := range []*rand.Rand{split(), split()} {
		schedules.Go(func() { s.Schedule.run(ctx, c, random, log) })
	}
	if s.clockSteps {
		steps := split()
		schedules.Go(func() { c.stepClocks(ctx, steps) })
	}
	if s.quietPeriods {
		periods := split()
		schedules.Go(func() { c.tearAfterQuiet(ctx, periods, log) })
	}
	procedures := pick(random, [][]procedure{nil, nil, {replacement}, {replacement, recovery, recovery, restore, restore}, mistakes, upheavals})
	if s.single {
		procedures = nil
	}
	o := &operator{c, split(), time.Now().Add(s.Length + healTimeout)}
	operating.Go(func() {
		if s.upgrades {
			err = o.awaitUpgrade()
		}
		for len(procedures) > 0 && err == nil {
			if pause(ctx, upTo(o.random, s.Length/3)); ctx.Err() != nil {
				return
			}
			p := pick(o.random, procedures)
			log("operator: " + p.name)
			err = p.do(o)
		}
	})
	schedules.Wait()
	c.Heal()
	operating.Wait()
	return faults, err
}

// withDiagnosis adds the status of each node and all stacks to an error, because a seed rarely repeats a hang.
func (c *Cluster) withDiagnosis(err error) error {
	if err == nil {
		return nil
	}
	var diagnosis strings.Builder
	for _, n := range c.existing() {
		if r := n.Replica(); r != nil {
			fmt.Fprintf(&diagnosis, "%s: %+v\n", n.Name, r.Status())
		}
	}
	pprof.Lookup("goroutine").WriteTo(&diagnosis, 1)
	return fmt.Errorf("the healed cluster does not keep up: %w\n%s", err, &diagnosis)
}

// await waits until check succeeds. After the timeout, it returns its error.
func await(timeout time.Duration, check func() error) error {
	for deadline := time.Now().Add(timeout); ; time.Sleep(retryPause) {
		if err := check(); err == nil || time.Now().After(deadline) {
			return err
		}
	}
}

// checkRecovery checks that a healed cluster works: all leases have ended, the job records agree,
// and every key can be acquired at once.
func (s Simulation) checkRecovery(c *Cluster) error {
	longest := s.MaxLease
	if s.reservations {
		longest *= reserveFactor
	}
	time.Sleep(longest + 5*time.Second) // until the last late request has arrived, too
	if open := c.Ledger.Open(); len(open) > 0 && !c.Ledger.hasForked() {
		return fmt.Errorf("%s, token %d: still held after the end of its lease", open[0].Key, open[0].Token)
	}
	err := errors.Join(await(settleTime, c.checkNoRunGoesOn), await(settleTime, c.checkRecords), await(settleTime, c.checkQuotaIsFree))
	if err != nil {
		return err
	}
	client := c.NewClient(s.Clients)
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), settleTime)
	defer cancel()
	for i := range s.Keys {
		o := client.Acquire(ctx, keyName(i), 0, time.Second)
		if o == nil || o.Outcome != Granted {
			return fmt.Errorf("the healed cluster does not grant key-%d: %v", i, o)
		}
		client.Release(ctx, o.Key, o.Token)
	}
	return nil
}
