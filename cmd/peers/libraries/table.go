package main

import (
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/cmd/peers/internal/stats"
)

const heading = "| language | callers | lock | locks/s | to Redis | to bare | program | server | requests | handshakes | threads |\n" +
	"| --- | ---: | --- | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: |\n"

// measurement is one turn of a driver.
type measurement struct {
	locks float64
	took  time.Duration
	spent totals
}

func (m measurement) rate() float64 { return m.locks / m.took.Seconds() }

// rounds has the measurements of each system, in the order of their rounds.
type rounds map[string][]measurement

func (p *plan) writeRows(out io.Writer, callers int, measured rounds) {
	titles := map[string]string{ticketing: "Ticketing", redis: p.peer, bare: "bare requests"}
	for _, system := range p.systems {
		var rates []float64
		for _, m := range measured[system] {
			rates = append(rates, m.rate())
		}
		perLock := func(of func(totals) float64) float64 { return measured.perLock(system, of) }
		program := perLock(func(t totals) float64 { return float64(t.program.Microseconds()) })
		server := perLock(func(t totals) float64 { return float64(t.server.Microseconds()) })
		handshakes := perLock(func(t totals) float64 { return t.connections })
		threads := perLock(func(t totals) float64 { return t.threads })
		requests, toBare := "", ""
		if system != redis { // Redis also counts the commands inside a script
			requests = fmt.Sprintf("%.2f", perLock(func(t totals) float64 { return t.requests }))
		}
		if system == ticketing {
			toBare = measured.ratio(system, bare)
		}

		fmt.Fprintf(out, "| %s | %d | %s | %s | %s | %s | %.0f µs | %.0f µs | %s | %.3f | %.3f |\n", p.language, callers, titles[system],
			stats.Thousands(stats.Median(rates)), measured.ratio(system, redis), toBare, program, server, requests, handshakes, threads)
	}
}

// perLock divides the sum of all rounds by their locks. A median would hide what happens only in some rounds.
func (r rounds) perLock(system string, of func(totals) float64) float64 {
	var sum, locks float64
	for _, m := range r[system] {
		sum += of(m.spent)
		locks += m.locks
	}
	return sum / locks
}

// ratio compares the rates of two systems in each round. It is empty if the base is the same system, or wasn't measured.
func (r rounds) ratio(system, base string) string {
	if system == base || len(r[base]) == 0 {
		return ""
	}
	var ratios []float64
	for round, m := range r[system] {
		ratios = append(ratios, m.rate()/r[base][round].rate())
	}
	return fmt.Sprintf("%.2f (%.2f to %.2f)", stats.Median(ratios), slices.Min(ratios), slices.Max(ratios))
}
