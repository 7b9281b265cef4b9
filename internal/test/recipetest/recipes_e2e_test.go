//go:build e2e && linux

package recipetest

import (
	"context"
	"maps"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/testenv"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

const (
	// lead is the least time between a step of the test and the tick that it prepares.
	lead = 10 * time.Second
	// lateReturn is how long after a tick the servers start again. So that tick's calls begin without a server.
	lateReturn = 3 * time.Second
	// historyPause is the time between two looks at a job's history, each of which starts a process.
	historyPause = time.Second
)

// TestRecipes does what concerns all recipes. Each recipe goes through trial.run meanwhile, and meets it before each step.
func TestRecipes(t *testing.T) {
	wanted := slices.DeleteFunc(slices.Clone(recipes), func(r recipe) bool {
		return !testenv.WantsLanguage(t, r.language)
	})
	if len(wanted) == 0 {
		t.Skip("no language in LANGUAGES has a recipe")
	}
	w := newWorld(t)
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel()

	var trials []*trial
	for _, r := range wanted {
		tr := &trial{world: w, recipe: r, ctx: ctx, arrived: make(chan struct{}), proceed: make(chan struct{})}
		trials = append(trials, tr)
		running.Go(func() { // t.Parallel would run only as many as there are processors
			defer close(tr.arrived)
			t.Run(r.name, tr.run)
		})
	}

	steps := []func(){
		func() { w.disturbed = nextTick() },
		func() {
			w.cluster.Leader().Kill()
			w.cluster.Leader()
		},
		func() {
			w.cluster.Kill()
			w.dark = nextTick()
			w.back = w.dark.Add(time.Minute)
		},
		func() {
			time.Sleep(time.Until(w.back.Add(lateReturn)))
			w.cluster.Start()
		},
	}
	for _, step := range steps {
		trials = slices.DeleteFunc(trials, (*trial).endsInsteadOfMeeting)
		if len(trials) == 0 {
			return
		}
		step()
		for _, tr := range trials {
			tr.proceed <- struct{}{}
		}
	}
	running.Wait()
	w.awaitPosts(t)
}

func nextTick() time.Time { return time.Now().Add(lead + time.Minute).Truncate(time.Minute) }

// trial takes one recipe through the disturbances.
type trial struct {
	*world
	recipe
	t                *testing.T
	ctx              context.Context // ends if a step of TestRecipes fails
	arrived, proceed chan struct{}
}

// meet waits until all recipes are as far, and TestRecipes has done its next step.
func (tr *trial) meet() {
	select {
	case tr.arrived <- struct{}{}:
	case <-tr.ctx.Done():
	}
	select {
	case <-tr.proceed:
	case <-tr.ctx.Done():
		tr.t.Fatal("the cluster has failed")
	}
}

func (tr *trial) endsInsteadOfMeeting() bool {
	_, hasArrived := <-tr.arrived
	return !hasArrived
}

func (tr *trial) run(t *testing.T) {
	tr.t = t
	p := tr.prepare(t)
	stopped, frozen, paused, blocked := tr.name+"-stopped", tr.name+"-frozen", tr.name+"-paused", tr.name+"-blocked"
	tr.pause(paused)
	main := startPair(t, p, tr.env, tr.name, stopped, frozen, paused)
	pairs := map[string]pair{stopped: main, frozen: main, paused: main}
	if tr.eventLoop { // with its own processes, so that it needs no further tick
		pairs[blocked] = startPair(t, p, tr.env, tr.name+"-loop", blocked)
	}
	working := maps.Clone(pairs)
	delete(working, paused)

	tr.meet() // it chooses the tick
	gated := func(key string) run { return run{key, tr.disturbed} }
	for key, both := range working {
		both.closeGate(gated(key))
	}
	time.Sleep(time.Until(tr.disturbed))
	for key, both := range working {
		both.awaitFirst("started", gated(key))
	}

	tr.meet() // it kills the leader, while one instance holds each lock and the other waits
	finishBlocked := func() {}
	if tr.eventLoop {
		block := func(in *instance) { in.create("block") }
		unblock := func(in *instance) { in.remove("block") }
		finishBlocked = tr.suspend(pairs[blocked], gated(blocked), block, unblock)
	}
	tr.stop(main, gated(stopped))
	freeze := func(in *instance) { in.signalAll(syscall.SIGSTOP) }
	thaw := func(in *instance) { in.signalAll(syscall.SIGCONT) }
	finishFrozen := tr.suspend(main, gated(frozen), freeze, thaw)
	finishBlocked()
	finishFrozen()
	tr.resume(gated(paused))
	if testing.Short() { // the outage takes two more minutes
		return
	}

	tr.meet() // it kills all nodes
	var awaitLogs []func()
	for key, both := range pairs {
		awaitLogs = append(awaitLogs, both[0].expectLog(key, "the outage"), both[1].expectLog(key, "the outage"))
	}

	tr.meet() // it starts them again
	for _, await := range awaitLogs {
		await()
	}
	for key, both := range pairs {
		r := run{key, tr.back}
		writer, _ := both.awaitFirst("ended", r)
		tr.awaitSuccess(r, writer)
	}
	for key := range pairs {
		tr.checkAllTicks(key)
	}
}

// pause creates a job's record, and pauses the job.
func (tr *trial) pause(key string) {
	earlier := time.Now().Add(-time.Minute).Format(time.RFC3339)
	flags := []string{"--schedule", "* * * * *", "--zone", "UTC", "--scheduled-at", earlier}
	result := tr.cluster.Command(slices.Concat([]string{"run"}, flags, []string{key, "--", "true"})...)
	if result.Code != 0 {
		tr.t.Fatalf("the first run of %s has exited with %d: %s", key, result.Code, result.Output)
	}
	tr.operate(tr.t, "jobs", "pause", key, "--for", "1h")
}

// resume checks that the pause has skipped a run, and ends the pause.
func (tr *trial) resume(r run) {
	tr.awaitOutcome(r, jobs.OutcomePaused)
	if writers := tr.writers(tr.t, r.key); len(writers) > 0 {
		tr.t.Errorf("%s has written during its pause: %v", r.key, writers)
	}
	tr.operate(tr.t, "jobs", "resume", r.key)
}

// stop asks the holder to stop. The other instance must do the work.
func (tr *trial) stop(both pair, r run) {
	holder, standby := tr.onlyHolder(both, r)
	awaitLog := holder.expectLog(r.key, "the stop")
	tr.operate(tr.t, "locks", "stop", r.key, "--wait", testenv.Patience.String())
	holder.await("ended", r)
	awaitLog()
	standby.await("started", r)
	standby.remove(r.gate())
	tr.awaitSuccess(r, standby)
}

// suspend halts the holder. The function that it returns wakes the holder when its successor works, but has not written.
// The database then knows no newer token, so only the library can prevent the holder's write.
func (tr *trial) suspend(both pair, r run, halt, wake func(*instance)) (finish func()) {
	holder, standby := tr.onlyHolder(both, r)
	awaitLog := holder.expectLog(r.key, "the loss")
	halt(holder)
	return func() {
		standby.await("started", r)
		holder.remove(r.gate())
		wake(holder)
		holder.await("ended", r)
		awaitLog()
		standby.remove(r.gate())
		tr.awaitSuccess(r, standby)
	}
}

// onlyHolder returns the instance whose work has started, and the one that waits.
func (tr *trial) onlyHolder(both pair, r run) (holder, standby *instance) {
	holder, standby = both.awaitFirst("started", r)
	if standby.printed("started " + r.String()) {
		tr.t.Fatalf("both instances have started %v, although only the leader was killed", r)
	}
	return holder, standby
}

// awaitSuccess waits until the server knows the success of a run, which only this instance may have written.
func (tr *trial) awaitSuccess(r run, writer *instance) {
	writer.await("ended", r)
	writers := tr.writers(tr.t, r.key)[r.tick.Unix()]
	if !slices.Equal(writers, []string{writer.name}) {
		tr.t.Fatalf("%v was written by %v, want only %s", r, writers, writer.name)
	}
	tr.awaitOutcome(r, "succeeded")
}

func (tr *trial) awaitOutcome(r run, want string) {
	end := time.Now().Add(testenv.Patience)
	for {
		found := outcomes(tr.history(tr.t, r.key), r.tick)
		if slices.Contains(found, want) {
			return
		}
		if time.Now().After(end) {
			tr.t.Fatalf("%v has the outcomes %v, want %s", r, found, want)
		}
		time.Sleep(historyPause)
	}
}

// outcomes returns those of the entries whose periods include a tick.
func outcomes(history []jobs.Run, tick time.Time) (found []string) {
	for _, entry := range history {
		if !tick.Before(entry.Tick) && tick.Before(entry.PeriodEnd) {
			found = append(found, entry.Outcome)
		}
	}
	return found
}

// checkAllTicks checks that no tick was written twice, and that operators learn of each that was not written.
func (tr *trial) checkAllTicks(key string) {
	writers, history := tr.writers(tr.t, key), tr.history(tr.t, key)
	for tick, names := range writers {
		if len(names) > 1 {
			tr.t.Errorf("%s %d was written by %v", key, tick, names)
		}
	}
	if names := writers[tr.dark.Unix()]; len(names) > 0 {
		tr.t.Errorf("%v has written %s for a tick without any server", names, key)
	}
	for tick := tr.disturbed; !tick.After(tr.back); tick = tick.Add(time.Minute) {
		found := outcomes(history, tick)
		isWritten := len(writers[tick.Unix()]) > 0
		isShownAsLacking := len(found) > 0 && !slices.Contains(found, "succeeded")
		if !isWritten && !isShownAsLacking {
			tr.t.Errorf("%v was not written, but has the outcomes %v", run{key, tick}, found)
		}
	}
	tr.expectPost(key)
}
