// Command fleet is a benchmark that simulates many hosts whose cron jobs report to a three-node cluster, as with "ticketing run
// --watch-only". It checks that the cluster can handle the numbers that docs/reference/limits.md promises. ../fleet.sh runs it, and
// ../README.md explains the results. Start reading at benchmark.run.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"os/signal"
	"syscall"
	"time"
)

// plan is the size of the fleet, and when its jobs are due.
type plan struct {
	Dir      string // for the bundles and the data
	Stores   string // for the machines' results
	Program  string
	Machines int
	Locked   int           // records of locked jobs
	IdleTime time.Duration // of each measurement without load
	Midnight time.Time     // the tick of the short jobs
}

const (
	jobsPerMachine = 20
	shortJobs      = 5 // of each machine: they start within a second of midnight, and end at once
	longJobs       = 2 // they start a minute earlier, and run for longTime
	longTime       = 4 * time.Minute
	// smallFleet is the number of jobs with whose idle server the full one is compared.
	smallFleet = 1000
)

func main() {
	log.SetFlags(log.Ltime)
	var p plan
	flag.StringVar(&p.Dir, "dir", "", "an empty `directory` on a disk")
	flag.StringVar(&p.Stores, "stores", "", "an empty `directory` in memory, because real machines don't share one disk")
	flag.StringVar(&p.Program, "program", "", "the ticketing `program`")
	flag.IntVar(&p.Machines, "machines", 1000, "machines with 20 watched jobs each")
	flag.IntVar(&p.Locked, "locked", 9900, "locked jobs")
	flag.DurationVar(&p.IdleTime, "idle", 0, "length of each measurement without load; 0 skips them")
	playsMachines := flag.Bool("play-machines", false, "be the process of the machines, which reads its plan from stdin")
	flag.Parse()

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	var err error
	switch {
	case *playsMachines:
		err = playMachines(ctx, os.Stdin, os.Stdout)
	case p.Dir == "" || p.Stores == "" || p.Program == "" || p.Machines*jobsPerMachine < smallFleet:
		err = errors.New("give -dir, -stores, -program, and at least 50 machines")
	default:
		err = (&benchmark{plan: p}).run(ctx)
	}
	stop()
	if err != nil {
		log.Fatal(err)
	}
}

func hostName(machine int) string { return fmt.Sprintf("web-%04d", machine) }

func watchedKey(machine, job int) string {
	return fmt.Sprintf("script-%02d-8e4d4cb4@%s", job, hostName(machine))
}

// daily returns the schedule in UTC that has a tick in the minute of t.
func daily(t time.Time) string { return t.UTC().Format("4 15 * * *") }

// tickOf returns the tick of a short or a long job.
func (p *plan) tickOf(job int) time.Time {
	if job < shortJobs {
		return p.Midnight
	}
	return p.Midnight.Add(-time.Minute)
}

// sleepUntil returns an error if ctx ends first.
func sleepUntil(ctx context.Context, t time.Time) error {
	select {
	case <-time.After(time.Until(t)):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
