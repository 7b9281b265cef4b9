//go:build e2e && !race

package notify

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/admin/history"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/jobs"
	"github.com/ticketing-io/ticketing/internal/jobs/board"
	"github.com/ticketing-io/ticketing/telemetry/metrics"
)

// This month has the watched jobs of many machines, on a real table, board, metrics and finders. It moves in steps of a minute.
// Its checks are in month_fleet_truth_test.go.

const (
	fleetSize = 14
	fleetStep = time.Minute
	// In the first half of the month, each trouble has this much time to itself, so its pages can be counted.
	episodeTime = 18 * time.Hour
)

var (
	fleetPrefixes = []string{"billing/", "data/"}
	fleetLines    = []cronLine{
		{"data/sync", "@hourly", time.Hour}, {"data/backup", "0 */3 * * *", 3 * time.Hour},
		{"billing/export", "0 */2 * * *", 2 * time.Hour}, {"billing/clean", "0 */6 * * *", 6 * time.Hour},
	}
)

// fleetMachine has the Unix times until which a machine has each kind of trouble.
type fleetMachine struct {
	name               string
	dead, cutOff, slow time.Duration // it runs nothing; it stores its results; those take up to three minutes
}

// fleetMonth is the simulation.
type fleetMonth struct {
	fleetTruth
	random   *rand.Rand
	table    *lock.Machine
	board    *board.Board
	metrics  *metrics.Metrics
	leader   jobs.Leader
	view     view
	journals map[string]*journal // by format
	machines []*fleetMachine
}

func TestAMonthOfManyMachinesPagesOnceForEachCause(t *testing.T) {
	first, months := numberIn(t, "SEED"), numberIn(t, "RUNS")
	for seed := first; seed < first+months; seed++ {
		synctest.Test(t, func(t *testing.T) {
			m := newFleetMonth(seed)
			m.run()
			if len(m.faults) > 0 {
				t.Errorf("SEED=%d: %d faults, first:\n%s", seed, len(m.faults), strings.Join(m.faults[:min(3, len(m.faults))], "\n"))
			}
			t.Logf("runs %d, incidents of jobs %d, pages %d, groups seen %v", m.runs, m.alertsOpened, m.pages, m.kinds)
		})
	}
}

func newFleetMonth(seed uint64) *fleetMonth {
	m := &fleetMonth{
		fleetTruth: newFleetTruth(), random: rand.New(rand.NewPCG(seed, 71)), table: newTable(), journals: map[string]*journal{},
		leader: jobs.Leader{Since: time.Now()},
	}
	m.board = board.New(board.Source{
		Leader: func() jobs.Leader { return m.leader }, Changes: m.table.JobsSince, Prefixes: func() []string { return fleetPrefixes },
	})
	m.metrics = metrics.New(metrics.Config{})
	m.metrics.Watch(metrics.Sources{Jobs: func() metrics.Jobs {
		return metrics.Jobs{Known: true, Prefixes: fleetPrefixes, MaxKeys: len(m.jobs), Evaluated: m.board.Look()}
	}})
	m.view = view{Settings: &Settings{Prefixes: fleetPrefixes}, leads: true, causes: new(history.Store).Causes(), past: m.board.Past}
	for _, format := range []string{config.FormatPagerDuty, config.FormatAlertmanager, config.FormatSlack} {
		m.journals[format] = &journal{}
		m.journals[format].restart()
	}
	for _, name := range webMachines(0, fleetSize) {
		machine := &fleetMachine{name: name}
		m.machines = append(m.machines, machine)
		for _, l := range fleetLines {
			m.jobs = append(m.jobs, &fleetJob{cronLine: l, machine: machine})
		}
	}
	return m
}

func (m *fleetMonth) run() {
	start := unix(time.Now())
	var counted *episode
	for passed := time.Duration(0); passed < month+day; passed += fleetStep {
		m.now = start + passed
		startsEpisode := passed%episodeTime == 0 && passed > 0
		if startsEpisode && counted != nil {
			m.checkEpisode(counted)
			counted = nil
		}
		switch {
		case startsEpisode && passed < month/2:
			counted = m.disturb(int(passed / episodeTime))
		case passed > month/2+episodeTime && passed < month && m.random.IntN(150) == 0:
			m.disturb(m.random.IntN(100))
		case m.random.IntN(2000) == 0:
			m.changeLeader()
		}
		m.work()
		time.Sleep(fleetStep / 2)
		m.look()
		time.Sleep(fleetStep / 2)
	}
	m.checkEnd(len(m.journals[config.FormatSlack].Open))
}

// disturb begins a trouble of up to seven hours. It returns how often that may page if it is the only one.
func (m *fleetMonth) disturb(kind int) *episode {
	hours := 3 + m.random.IntN(4)
	until := m.now + time.Duration(hours)*time.Hour + time.Duration(10+m.random.IntN(40))*time.Minute
	machine, line := m.machines[m.random.IntN(fleetSize)], fleetLines[m.random.IntN(len(fleetLines))]
	one := m.jobs[m.random.IntN(len(m.jobs))]
	e := &episode{pagesBefore: m.pages, least: 1, most: 1}
	switch kind % 9 {
	case 0:
		e.name, e.least, e.most, machine.dead = "a dead machine", len(fleetPrefixes), len(fleetPrefixes), until
	case 1:
		e.name, e.least, e.most, machine.cutOff = "a machine that is cut off", len(fleetPrefixes), len(fleetPrefixes), until
	case 2:
		e.name, e.least, e.most = "results that take three minutes", 0, 0
		for _, each := range m.machines {
			each.slow = until
		}
	case 3:
		e.name = "a line that fails on many machines"
		m.breakLine(line, until, func(int) time.Duration { return 0 })
	case 4:
		e.name, e.most = "a line that fails on more and more machines", 1+hours
		m.breakLine(fleetLines[0], until, func(i int) time.Duration { return time.Duration(i) * 20 * time.Minute })
	case 5:
		e.name, e.least, e.most = "all machines are dead", len(fleetPrefixes), handful
		for _, each := range m.machines {
			each.dead = until
		}
	case 6:
		e.name, one.broken = "one job fails", span{m.now, until}
	case 7:
		e.name, one.broken = "a job fails in its pause", span{m.now, until}
		m.pause(one, until)
	case 8:
		e.name, e.least, e.most = "a job succeeds in its pause", 0, 0
		m.pause(one, until)
	}
	return e
}

// breakLine lets a line fail on all machines but one, each after a delay.
func (m *fleetMonth) breakLine(l cronLine, until time.Duration, delay func(machine int) time.Duration) {
	for i, j := range m.jobs[len(fleetLines):] {
		if j.cronLine == l {
			j.broken = span{m.now + delay(i/len(fleetLines)), until}
		}
	}
}

func (m *fleetMonth) pause(j *fleetJob, until time.Duration) {
	if j.pause.to+day > m.now { // the record has only one pause
		return
	}
	j.pause = span{m.now - time.Second, until}
	cmd := lock.Command{Kind: lock.KindPause, Key: j.key(j.machine.name), Cooldown: until - m.now + time.Second, Cause: &lock.Cause{By: "ann"}}
	cmd.Wall = j.pause.from
	m.table.Apply(&lock.Entry{Epoch: 1, Commands: []lock.Command{cmd}}, &lock.Outcome{})
}

func (m *fleetMonth) changeLeader() {
	m.leader.Since = time.Now()
	for _, j := range m.journals {
		j.restart()
	}
}

// work starts the runs of this minute, and delivers the results that can arrive.
func (m *fleetMonth) work() {
	for _, j := range m.jobs {
		machine := j.machine
		if m.now%j.gap == 0 {
			j.ticks = append(j.ticks, m.runOf(j))
		}
		isReachable := m.now >= machine.dead && m.now >= machine.cutOff
		for isReachable && len(j.stored) > 0 && j.stored[0].sendAt <= m.now {
			tick := j.stored[0]
			applyNow(m.table, j.result(machine.name, time.Unix(0, int64(tick.at)), tick.ending))
			j.stored = j.stored[1:]
			m.arrive(j, tick)
		}
	}
}

func (m *fleetMonth) runOf(j *fleetJob) *fleetTick {
	tick := &fleetTick{at: m.now, sendAt: m.now, arrived: never, ending: lock.Succeeded}
	if m.now < j.machine.dead {
		return tick
	}
	if j.broken.has(m.now) {
		tick.ending = lock.Failed
	}
	if m.now < j.machine.slow {
		tick.sendAt += time.Duration(m.random.IntN(4)) * time.Minute
	}
	j.stored = append(j.stored, tick)
	m.runs++
	return tick
}

// look lets each receiver get its events, and checks what everybody then shows.
func (m *fleetMonth) look() {
	earlier := m.view.jobs
	m.view.now, m.view.jobs = time.Now(), m.board.Look()
	hasEvents := false
	for _, format := range slices.Sorted(maps.Keys(m.journals)) {
		j := m.journals[format]
		for more := true; more; { // as in the seconds of this step
			j.prepare(format, "", m.view.now)
			newFinder(j, &m.view, formats[format].pages, new(eventCounts)).ofJobs(nil)
			for _, e := range j.Outbox.Waiting {
				m.receive(format, &e)
			}
			more = len(j.Outbox.Waiting) > 0
			hasEvents = hasEvents || more
			if more {
				j.Outbox, j.rounds.groupsAt = outbox{}, 0
			}
		}
	}
	if hasEvents || !slices.Equal(earlier, m.view.jobs) {
		m.checkAgreement(m.view.jobs)
	}
	if hasEvents {
		m.checkMetrics(m.scrape())
	}
	m.checkJobs()
	if m.now%time.Hour == 10*time.Minute {
		m.checkGroups()
	}
}

// scrape returns the keys of the jobs that have an incident in the metrics, sorted.
func (m *fleetMonth) scrape() (keys []string) {
	families, err := m.metrics.Gather()
	if err != nil {
		m.faultf("scrape: %v", err)
	}
	for _, family := range families {
		for _, series := range family.GetMetric() {
			isOpen := family.GetName() == "ticketing_job_incidents" && series.GetGauge().GetValue() > 0
			for _, label := range series.GetLabel() {
				if isOpen && label.GetName() == "key" {
					keys = append(keys, label.GetValue())
				}
			}
		}
	}
	slices.Sort(keys)
	return keys
}

func (j *fleetJob) String() string {
	return fmt.Sprintf("%s (paused %s)", j.key(j.machine.name), j.pause)
}
