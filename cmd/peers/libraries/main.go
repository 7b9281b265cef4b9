// Command libraries measures the drivers of one language, and prints its rows of a Markdown table. libraries.sh runs it,
// and ../README.md describes the drivers.
package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"time"
)

// The systems are the arguments of a driver.
const (
	ticketing = "ticketing"
	redis     = "redis"
	bare      = "bare" // Ticketing's two requests, sent with the standard library
)

// settle is how long a driver runs before each measurement. It opens again the connections that it has given back meanwhile.
const settle = 200 * time.Millisecond

// plan is what to measure.
type plan struct {
	language, peer string
	command        []string
	systems        []string
	callers        []int
	rounds         int
	length, warmUp time.Duration
	servers        servers
}

func main() {
	log.SetFlags(0)
	log.SetPrefix("libraries: ")
	var p plan
	flag.StringVar(&p.language, "language", "", "name of the language")
	flag.StringVar(&p.peer, "peer", "", "name of its Redis lock")
	flag.IntVar(&p.rounds, "rounds", 9, "number of measurements of each row")
	flag.DurationVar(&p.length, "time", time.Second, "length of a measurement")
	flag.DurationVar(&p.warmUp, "warm-up", 2*time.Second, "how long each driver runs before its first measurement")
	flag.IntVar(&p.servers.ticketing, "ticketing", 0, "PID of Ticketing's server")
	flag.IntVar(&p.servers.redis, "redis", 0, "PID of Redis")
	flag.Func("callers", "numbers of concurrent callers, separated by commas", p.setCallers)
	systems := flag.String("systems", "ticketing,redis", "arguments of the driver, separated by commas")
	admin := flag.String("admin", "", "admin address of Ticketing's server")
	monitoring := flag.String("monitoring", "", "directory monitoring of its bundle")
	onlyHeading := flag.Bool("heading", false, "print only the table's heading")
	flag.Parse()
	if *onlyHeading {
		fmt.Print(heading)
		return
	}

	p.command, p.systems = flag.Args(), strings.Split(*systems, ",")
	var err error
	p.servers.metrics, err = openMetrics(*admin, *monitoring)
	if err == nil {
		err = p.run(os.Stdout)
	}
	if err != nil {
		log.Fatal(err)
	}
}

func (p *plan) setCallers(list string) error {
	for text := range strings.SplitSeq(list, ",") {
		callers, err := strconv.Atoi(text)
		if err != nil || callers < 1 {
			return fmt.Errorf("%q is not a positive number", text)
		}
		p.callers = append(p.callers, callers)
	}
	return nil
}

func (p *plan) run(out io.Writer) (err error) {
	if len(p.command) == 0 {
		return errors.New("name the driver's command after the flags")
	}
	var drivers []*driver
	defer func() {
		for _, d := range drivers {
			err = errors.Join(err, d.close())
		}
	}()
	for _, system := range p.systems {
		d, err := startDriver(p.command, system)
		if err != nil {
			return err
		}
		drivers = append(drivers, d)
	}

	for _, callers := range p.callers {
		measured, err := p.measureRounds(drivers, callers)
		if err != nil {
			return err
		}
		p.writeRows(out, callers, measured)
	}
	return nil
}

// measureRounds lets the drivers take turns, in random order.
func (p *plan) measureRounds(drivers []*driver, callers int) (rounds, error) {
	for _, d := range drivers {
		_, err := d.lock(callers, p.warmUp)
		if err != nil {
			return nil, err
		}
	}
	measured := rounds{}
	for range p.rounds {
		for _, i := range rand.Perm(len(drivers)) {
			d := drivers[i]
			m, err := p.measure(d, callers)
			if err != nil {
				return nil, err
			}
			measured[d.system] = append(measured[d.system], m)
		}
	}
	return measured, nil
}

func (p *plan) measure(d *driver, callers int) (measurement, error) {
	_, err := d.lock(callers, settle)
	if err != nil {
		return measurement{}, err
	}
	before, err := p.servers.totals(d)
	if err != nil {
		return measurement{}, err
	}
	began := time.Now()
	locks, err := d.lock(callers, p.length)
	took := time.Since(began)
	if err != nil {
		return measurement{}, err
	}
	after, err := p.servers.totals(d)
	return measurement{locks: float64(locks), took: took, spent: after.since(before)}, err
}
