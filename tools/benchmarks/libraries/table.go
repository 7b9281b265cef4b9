package main

import (
	"fmt"
	"time"

	"github.com/ticketing-io/ticketing/cmd/benchmarks/internal/stats"
)

const heading = "| library | peer | callers | locks/s | peer's locks/s | ratio | program's time | servers' time |\n" +
	"| --- | --- | --- | ---: | ---: | ---: | ---: | ---: |\n"

// measurement is one turn of a driver.
type measurement struct {
	locks            float64
	took             time.Duration
	program, servers time.Duration // processor time
}

func (m measurement) rate() float64 { return m.locks / m.took.Seconds() }

// rounds are the measurements of one driver, in the order of their rounds.
type rounds []measurement

// compare returns the cells of a row that have figures. Each ratio is that of one round.
func compare(library, peer rounds) string {
	var ratios []float64
	for round, m := range library {
		ratios = append(ratios, m.rate()/peer[round].rate())
	}
	program, servers := library.microsecondsPerLock()
	peerProgram, peerServers := peer.microsecondsPerLock()
	return fmt.Sprintf("%s | %s | %s | %s; %s µs | %s; %s µs",
		library.medianRate(), peer.medianRate(), stats.Spread(ratios), program, peerProgram, servers, peerServers)
}

func (r rounds) medianRate() string {
	var rates []float64
	for _, m := range r {
		rates = append(rates, m.rate())
	}
	return stats.Thousands(stats.Median(rates))
}

// microsecondsPerLock divides the processor times of all rounds by their locks. A median would hide what happens only in some rounds.
func (r rounds) microsecondsPerLock() (program, servers string) {
	var sum measurement
	for _, m := range r {
		sum.locks += m.locks
		sum.program += m.program
		sum.servers += m.servers
	}
	perLock := func(spent time.Duration) string { return stats.Thousands(float64(spent.Microseconds()) / sum.locks) }
	return perLock(sum.program), perLock(sum.servers)
}
