package main

import (
	"context"
	"encoding/json"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/internal/runreport"
)

// night is what the process of the machines must play.
type night struct {
	plan
	ClientFile string
}

// nightResult is what the machines have seen.
type nightResult struct {
	Stored      int           // results that a run has left to a sender
	Lines       []string      // that runs have printed
	LongestExit time.Duration // from the end of a command to that of its run
	LastStart   time.Duration // of a short job, after midnight
	Delivered   time.Duration // after midnight: when no machine had a result of a short job left
}

// machines runs the code of "ticketing run --watch-only" for all machines. Goroutines stand in for the runs and their senders.
type machines struct {
	night
	senders sync.WaitGroup

	mu     sync.Mutex
	result nightResult
}

func playMachines(ctx context.Context, in io.Reader, out io.Writer) error {
	m := new(machines)
	err := json.NewDecoder(in).Decode(&m.night)
	if err != nil {
		return err
	}

	var short, long sync.WaitGroup
	for machine := range m.Machines {
		err = os.MkdirAll(m.store(machine), 0o700)
		if err != nil {
			return err
		}
		for job := range shortJobs {
			short.Go(func() { m.run(ctx, machine, job, 0) })
		}
		for job := range longJobs {
			long.Go(func() { m.run(ctx, machine, shortJobs+job, longTime) })
		}
	}
	short.Wait()
	m.awaitEmptyStores(ctx)
	long.Wait()
	m.senders.Wait()
	return json.NewEncoder(out).Encode(m.result)
}

func (m *machines) store(machine int) string {
	return filepath.Join(m.Stores, hostName(machine))
}

// dialerOf gives each machine its own address on the loopback interface.
func dialerOf(machine int) *net.Dialer {
	return &net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 1, byte(machine/250), byte(1+machine%250))}}
}

// run plays one run, which starts within a second of its tick.
func (m *machines) run(ctx context.Context, machine, job int, length time.Duration) {
	tick := m.tickOf(job)
	_ = sleepUntil(ctx, tick.Add(rand.N(time.Second))) // after an interrupt, the result doesn't matter
	started, isStored := time.Now(), false
	host := runreport.Machine{Dirs: []string{m.store(machine)}}
	host.Client = client.Config{ClientFile: m.ClientFile, Name: hostName(machine) + " script.sh[4121]", Dial: dialerOf(machine).DialContext}
	host.StartSender = func(o runreport.Order) error {
		m.update(func(*nightResult) { isStored = true })
		m.senders.Go(func() { _ = runreport.Send(ctx, o) }) // a result that it doesn't deliver is missing in the backup
		return nil
	}
	r := host.Start(runreport.Run{Key: watchedKey(machine, job), Job: client.HoldOptions{Schedule: daily(tick), Location: time.UTC, StartedAt: started}})
	_ = sleepUntil(ctx, started.Add(length))

	ended := time.Now()
	line := r.Finish(client.ReleaseOptions{Outcome: client.Succeeded})
	m.update(func(sum *nightResult) {
		sum.LongestExit = max(sum.LongestExit, time.Since(ended))
		sum.LastStart = max(sum.LastStart, started.Sub(m.Midnight))
		if isStored {
			sum.Stored++
		}
		if line != "" {
			sum.Lines = append(sum.Lines, line)
		}
	})
}

func (m *machines) update(change func(*nightResult)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	change(&m.result)
}

// awaitEmptyStores notes when the senders have ended. No long job ends before them, unless they take minutes.
func (m *machines) awaitEmptyStores(ctx context.Context) {
	for machine := 0; machine < m.Machines && ctx.Err() == nil; {
		unsent, _ := filepath.Glob(filepath.Join(m.store(machine), "*.result")) // the patterns are valid
		sent, _ := filepath.Glob(filepath.Join(m.store(machine), "*.sent"))
		if len(unsent)+len(sent) == 0 {
			machine++
			continue
		}
		_ = sleepUntil(ctx, time.Now().Add(100*time.Millisecond)) // the loop ends with ctx
	}
	m.update(func(sum *nightResult) { sum.Delivered = time.Since(m.Midnight) })
}
