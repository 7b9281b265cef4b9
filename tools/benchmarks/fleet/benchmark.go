package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/core/lock"
)

const (
	chatPath, pagerPath = "/chat", "/pager"

	// The leader is killed this long after midnight, and starts again downTime later.
	killAfter, downTime = 2 * time.Second, 10 * time.Second
	// nightTime is how long after midnight a job without a result would have paged.
	nightTime = 6 * time.Minute

	// copyTime is how long the nodes copy and save the history of the 600,000 runs that fill the table. They limit that to
	// 1.5 % of a core, which is as much as an idle node needs.
	copyTime = 12 * time.Minute

	maxDelivery  = 5 * time.Minute
	maxMemory    = 1024 // MiB
	maxIdleRatio = 2
)

type benchmark struct {
	plan
	cluster *cluster
	saved   []*lock.Job // in the backup after the night
	missed  []string    // the goals that were not reached

	mu    sync.Mutex
	pages []string // that have opened an incident
}

func (b *benchmark) run(ctx context.Context) (err error) {
	receivers := httptest.NewServer(http.HandlerFunc(b.receive))
	defer receivers.Close()
	b.cluster, err = startCluster(ctx, b.Program, filepath.Join(b.Dir, "bundle"), receivers.URL)
	defer b.cluster.stop()
	if err != nil {
		return err
	}

	fmt.Println("| figure | result | goal |\n| --- | --- | --- |")
	for _, step := range []func(context.Context) error{b.fill, b.playNight, b.checkBackup} {
		err = step(ctx)
		if err != nil {
			return err
		}
	}
	b.cluster.stop()
	b.goal(b.cluster.peakMemory < maxMemory, "most memory of a node", "under 1 GiB", "%d MiB", b.cluster.peakMemory)
	err = b.restore(ctx, receivers.URL)
	if len(b.missed) > 0 {
		return errors.Join(err, fmt.Errorf("goals not reached: %s", strings.Join(b.missed, "; ")))
	}
	return err
}

func (b *benchmark) receive(_ http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body) // an incomplete request is sent again
	if r.URL.Path == pagerPath && bytes.Contains(body, []byte(`"trigger"`)) {
		b.mu.Lock()
		defer b.mu.Unlock()
		b.pages = append(b.pages, string(body))
	}
}

// goal prints a row of the table. A figure without a goal has the text "".
func (b *benchmark) goal(reached bool, figure, goal, format string, args ...any) {
	if !reached {
		b.missed = append(b.missed, figure)
	}
	fmt.Printf("| %s | %s | %s |\n", figure, fmt.Sprintf(format, args...), goal)
}

// fill fills the table. With an IdleTime, it does so in two steps, and compares the idle nodes after them.
func (b *benchmark) fill(ctx context.Context) error {
	if b.IdleTime == 0 {
		log.Print("filling the table")
		return errors.Join(fillWatched(ctx, b.cluster, 0, b.Machines), fillLocked(ctx, b.cluster, b.Locked))
	}

	const few = smallFleet / jobsPerMachine
	log.Print("filling and measuring a small table")
	err := fillWatched(ctx, b.cluster, 0, few)
	if err != nil {
		return err
	}
	small, err := b.cluster.measureIdle(ctx, time.Minute, b.IdleTime)
	if err != nil {
		return err
	}

	log.Print("filling and measuring the full table")
	err = errors.Join(fillWatched(ctx, b.cluster, few, b.Machines), fillLocked(ctx, b.cluster, b.Locked))
	if err != nil {
		return err
	}
	full, err := b.cluster.measureIdle(ctx, copyTime, b.IdleTime)
	if err != nil {
		return err
	}
	b.compareIdle("leader", small.leader, full.leader)
	b.compareIdle("follower", small.follower, full.follower)
	return nil
}

func (b *benchmark) compareIdle(role string, small, full time.Duration) {
	ratio := float64(full) / float64(small)
	b.goal(ratio <= maxIdleRatio, "processor time of an idle "+role+", to that with 1,000 jobs", "at most 2",
		"%.2f (%.1f and %.1f ms per second)", ratio, 1000*full.Seconds(), 1000*small.Seconds())
}

func (b *benchmark) playNight(ctx context.Context) error {
	const timeToDeclare = time.Minute
	b.Midnight = time.Now().Add(timeToDeclare + 2*time.Minute).Truncate(time.Minute)
	log.Printf("midnight is at %s", b.Midnight.Format(time.TimeOnly))
	err := eachJob(b.cluster, 0, b.Machines, shortJobs+longJobs, func(broker *client.Broker, machine, job int) error {
		return declare(ctx, broker, watchedKey(machine, job), b.tickOf(job))
	})
	if err != nil {
		return err
	}

	var seen nightResult
	var machinesErr error
	var playing sync.WaitGroup
	playing.Go(func() { seen, machinesErr = b.runMachines(ctx) })
	err = sleepUntil(ctx, b.tickOf(shortJobs).Add(-10*time.Second))
	locked := startLockedJobs(ctx, b.cluster, b.Midnight.Add(longTime))
	err = errors.Join(err, b.killLeader(ctx), sleepUntil(ctx, b.Midnight.Add(nightTime)))
	playing.Wait()
	locked.running.Wait()
	if err != nil || machinesErr != nil {
		return errors.Join(err, machinesErr)
	}

	b.printNight(&seen, locked)
	return nil
}

// runMachines plays the machines in a process of lower priority. Real ones would have their own processors.
func (b *benchmark) runMachines(ctx context.Context) (seen nightResult, err error) {
	self, err := os.Executable()
	if err != nil {
		return seen, err
	}
	order, err := json.Marshal(night{b.plan, b.cluster.clientFile()})
	if err != nil {
		return seen, err
	}
	ctx, cancel := context.WithDeadline(ctx, b.Midnight.Add(commandTime))
	defer cancel()
	cmd := exec.CommandContext(ctx, "nice", "-n", "10", self, "-play-machines")
	cmd.Stdin, cmd.Stderr = bytes.NewReader(order), os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return seen, fmt.Errorf("the machines: %w", err)
	}
	return seen, json.Unmarshal(out, &seen)
}

func (b *benchmark) killLeader(ctx context.Context) error {
	err := sleepUntil(ctx, b.Midnight.Add(-5*time.Second))
	if err != nil {
		return err
	}
	leader, err := b.cluster.leader(ctx)
	err = errors.Join(err, sleepUntil(ctx, b.Midnight.Add(killAfter)))
	if err != nil {
		return err
	}
	b.cluster.kill(leader)
	return errors.Join(sleepUntil(ctx, time.Now().Add(downTime)), b.cluster.start(leader))
}

func (b *benchmark) printNight(seen *nightResult, locked *lockedJobs) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.goal(true, "last start of a short job, after midnight", "", "%.1f s", seen.LastStart.Seconds())
	b.goal(true, "runs that left results to a sender", "", "%d of %d", seen.Stored, b.Machines*(shortJobs+longJobs))
	b.goal(len(seen.Lines) == 0, "runs that printed a line", "none", "%d", len(seen.Lines))
	b.goal(true, "longest exit of a run, on the busy processors", "", "%.1f s", seen.LongestExit.Seconds())
	b.goal(seen.Delivered <= maxDelivery, "last result of a short job, after midnight", "within 300 s", "%.0f s", seen.Delivered.Seconds())
	b.goal(len(b.pages) == 0, "pages", "none", "%d", len(b.pages))
	b.goal(len(locked.failures) == 0, "locked runs that were ended or refused", "none", "%d of %d", len(locked.failures), locked.runs)
	b.goal(true, "slowest short locked run", "", "%.1f s", locked.slowest.Seconds())
	logSome("line", seen.Lines)
	logSome("page", b.pages)
	logSome("locked job", locked.failures)
}

func logSome[T any](what string, list []T) {
	for _, item := range list[:min(len(list), 3)] {
		log.Printf("%s: %v", what, item)
	}
}

func (b *benchmark) backupFile() string { return filepath.Join(b.Dir, "backup") }

// save saves a backup of a cluster, and returns its table.
func save(ctx context.Context, c *cluster, file string) (table *lock.Machine, size int, err error) {
	_, err = c.admin(ctx, "snapshot", "save", file)
	if err != nil {
		return nil, 0, err
	}
	data, err := os.ReadFile(file)
	if err != nil {
		return nil, 0, err
	}
	table, err = lock.Read(bytes.NewReader(data))
	return table, len(data), err
}

// checkBackup checks that each job of the night has exactly one run for its tick, and that this has succeeded.
func (b *benchmark) checkBackup(ctx context.Context) error {
	table, size, err := save(ctx, b.cluster, b.backupFile())
	if err != nil {
		return err
	}
	recorded := 0
	for machine := range b.Machines {
		for job := range shortJobs + longJobs {
			isOfOtherTick := func(r lock.Run) bool { return r.For != time.Duration(b.tickOf(job).UnixNano()) }
			runs := slices.DeleteFunc(slices.Clone(table.Job(watchedKey(machine, job)).Runs), isOfOtherTick)
			if len(runs) == 1 && runs[0].Ending == lock.Succeeded {
				recorded++
			}
		}
	}
	all := b.Machines * (shortJobs + longJobs)
	b.goal(recorded == all, "results that are recorded once, for their tick", "all", "%d of %d", recorded, all)
	b.saved = table.Jobs()
	b.goal(true, "backup", "", "%d jobs in %d MiB", len(b.saved), size>>20)
	return nil
}

// restore restores the backup into a new cluster, and compares that cluster's own backup with it.
func (b *benchmark) restore(ctx context.Context, receivers string) error {
	c, err := startCluster(ctx, b.Program, filepath.Join(b.Dir, "restored"), receivers)
	defer c.stop()
	if err != nil {
		return err
	}
	began := time.Now()
	_, err = c.admin(ctx, "snapshot", "restore", b.backupFile())
	if err != nil {
		return err
	}
	took := time.Since(began)

	restored, _, err := save(ctx, c, b.backupFile()+"-restored")
	if err != nil {
		return err
	}
	c.stop()
	wrong := 0
	for _, j := range b.saved {
		other := restored.Job(j.Key)
		if other == nil || !slices.Equal(j.Runs, other.Runs) {
			wrong++
		}
	}
	b.goal(wrong == 0, "jobs that differ after a restore", "none", "%d; it took %.0f s", wrong, took.Seconds())
	b.goal(c.peakMemory < maxMemory, "most memory of a node in that restore", "under 1 GiB", "%d MiB", c.peakMemory)
	return nil
}
