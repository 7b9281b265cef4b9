// Command libraries compares the speed of Ticketing's client libraries with a library for another lock service, and prints the
// results as rows of a Markdown table. libraries.sh and cluster.sh run it.
//
// Each library is measured through a small program, called a driver, which ../README.md describes. The arguments give each
// driver's name and command, and the last driver is the one for the other service:
//
//	libraries FLAGS NAME COMMAND... -- NAME COMMAND...
//
// With -baseline, the second driver has an earlier version of the first one's library, and the other service is optional.
package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"
)

// settle is how long a driver runs before each measurement. It opens again the connections that it has given back meanwhile.
const settle = 200 * time.Millisecond

// plan is what to measure.
type plan struct {
	drivers              []*driver // the last one is the peer's, if there is a peer
	servers, peerServers numbers   // PIDs
	callers              numbers
	rounds               int
	length, warmUp       time.Duration
	hasBaseline          bool // the second driver is an earlier version of the first
}

func main() {
	log.SetFlags(0)
	log.SetPrefix("libraries: ")
	var p plan
	flag.IntVar(&p.rounds, "rounds", 7, "number of measurements of each row")
	flag.DurationVar(&p.length, "time", time.Second, "length of a measurement")
	flag.DurationVar(&p.warmUp, "warm-up", 2*time.Second, "how long each driver runs before its first measurement")
	flag.Func("servers", "PIDs of Ticketing's servers, separated by commas", p.servers.set)
	flag.Func("peer-servers", "PIDs of the peer's servers", p.peerServers.set)
	flag.Func("callers", "numbers of concurrent callers", p.callers.set)
	flag.BoolVar(&p.hasBaseline, "baseline", false, "also compare the first driver with the second")
	onlyHeading := flag.Bool("heading", false, "print only the table's heading")
	flag.Parse()
	if *onlyHeading {
		fmt.Print(heading)
		return
	}

	err := p.startDrivers(flag.Args())
	if err == nil {
		err = p.run(os.Stdout)
	}
	for _, d := range p.drivers {
		err = errors.Join(err, d.close())
	}
	if err != nil {
		log.Fatal(err)
	}
}

type numbers []int

func (n *numbers) set(list string) error {
	for text := range strings.SplitSeq(list, ",") {
		number, err := strconv.Atoi(text)
		if err != nil || number < 1 {
			return fmt.Errorf("%q is not a positive number", text)
		}
		*n = append(*n, number)
	}
	return nil
}

// startDrivers starts the drivers of the command line. The caller must close p.drivers, also after an error.
func (p *plan) startDrivers(args []string) error {
	usage := errors.New("give at least two drivers after the flags: NAME COMMAND... -- NAME COMMAND")
	if !slices.Contains(args, "--") {
		return usage
	}
	args = append(args, "--")
	for len(args) > 0 {
		end := slices.Index(args, "--")
		if end < 2 {
			return usage
		}
		d, err := startDriver(args[0], args[1:end])
		if err != nil {
			return err
		}
		p.drivers = append(p.drivers, d)
		args = args[end+1:]
	}
	return nil
}

// peer returns the other service's driver, or nil if only two versions of a library are compared.
func (p *plan) peer() *driver {
	if p.hasBaseline && len(p.drivers) == 2 {
		return nil
	}
	return p.drivers[len(p.drivers)-1]
}

// pairs returns the two drivers of each row.
func (p *plan) pairs() (pairs [][2]*driver) {
	if p.hasBaseline {
		pairs = append(pairs, [2]*driver{p.drivers[0], p.drivers[1]})
	}
	if p.peer() == nil {
		return pairs
	}
	for _, d := range p.drivers[:len(p.drivers)-1] {
		pairs = append(pairs, [2]*driver{d, p.peer()})
	}
	return pairs
}

func (p *plan) run(out io.Writer) error {
	for _, callers := range p.callers {
		measured, err := p.measureRounds(callers)
		if err != nil {
			return err
		}
		workload := describeWorkload(callers)
		for _, pair := range p.pairs() {
			figures := compare(measured[pair[0]], measured[pair[1]])
			fmt.Fprintf(out, "| %s | %s | %s | %s |\n", pair[0].system, pair[1].system, workload, figures)
		}
	}
	return nil
}

// describeWorkload returns the cell with the number of callers. It adds the settings that the drivers inherit from the environment.
func describeWorkload(callers int) string {
	workload := strconv.Itoa(callers)
	if os.Getenv("BENCH_KEY") != "" {
		workload += " on one key"
	}
	if pause := os.Getenv("BENCH_PAUSE_MS"); pause != "" {
		workload += ", pausing " + pause + " ms"
	}
	if keys := os.Getenv("BENCH_KEYS_PER_CALL"); keys != "" {
		workload += ", with " + keys + " keys"
	}
	if pause := os.Getenv("BENCH_RANDOM_MS"); pause != "" {
		workload += ", at random every " + pause + " ms"
	}
	if os.Getenv("BENCH_COLD") != "" {
		workload += ", in a cold burst"
	}
	return workload
}

// measureRounds lets the drivers take turns, in random order.
func (p *plan) measureRounds(callers int) (map[*driver]rounds, error) {
	for _, d := range p.drivers {
		_, err := d.lock(callers, p.warmUp)
		if err != nil {
			return nil, err
		}
	}
	measured := map[*driver]rounds{}
	for range p.rounds {
		for _, i := range rand.Perm(len(p.drivers)) {
			d := p.drivers[i]
			m, err := p.measure(d, callers)
			if err != nil {
				return nil, err
			}
			measured[d] = append(measured[d], m)
		}
	}
	return measured, nil
}

func (p *plan) measure(d *driver, callers int) (measurement, error) {
	_, err := d.lock(callers, settle)
	if err != nil {
		return measurement{}, err
	}
	programBefore, serversBefore, err := p.processorTimes(d)
	if err != nil {
		return measurement{}, err
	}
	began := time.Now()
	locks, err := d.lock(callers, p.length)
	took := time.Since(began)
	if err != nil {
		return measurement{}, err
	}
	program, servers, err := p.processorTimes(d)
	return measurement{float64(locks), took, program - programBefore, servers - serversBefore}, err
}

// processorTimes returns what a driver and its servers have used so far. No driver reports its own, so all languages are counted alike.
func (p *plan) processorTimes(d *driver) (program, servers time.Duration, err error) {
	pids := p.servers
	if d == p.peer() {
		pids = p.peerServers
	}
	program, programErr := processorTime(d.process.Process.Pid)
	servers, serversErr := processorTime(pids...)
	return program, servers, errors.Join(programErr, serversErr)
}
