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

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/telemetry/history"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
	"github.com/ticketing-io/ticketing/telemetry/jobs/board"
	"github.com/ticketing-io/ticketing/telemetry/metrics"
)

// This month has the watched jobs of many machines, on a real table, board, metrics and finders. It moves in steps of a minute.
// Its checks are in month_fleet_truth_test.go and month_fleet_causes_test.go.

const (
	fleetSize = 14
	fleetStep = time.Minute
	// In the first half of the month, each cause has this much time to itself, so its pages can be counted.
	episodeTime = 18 * time.Hour
)

var (
	fleetPrefixes = []string{"billing/", "data/"}
	fleetLines    = []cronLine{
		{"data/sync-0a1b2c3d", "*/20 * * * *", 20 * time.Minute}, {"data/backup-0a1b2c3d", "0 */3 * * *", 3 * time.Hour},
		{"billing/export-0a1b2c3d", "0 */2 * * *", 2 * time.Hour}, {"billing/clean-0a1b2c3d", "0 */6 * * *", 6 * time.Hour},
	}
	// bootJob is what each namespace runs when a machine has booted. It has no schedule, so it is never late.
	bootJob = "boot-0a1b2c3d"
)

// fleetMachine has the latest cause of each kind that has hit a machine.
type fleetMachine struct {
	name   string
	dead   *cause // it runs nothing
	cutOff *cause // it stores its results
	slow   *cause // its results take up to three minutes
	clone  *cause // another machine runs a copy of its crontab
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

func TestAMonthOfManyMachinesAnnouncesEachCause(t *testing.T) {
	first, months := numberIn(t, "SEED"), numberIn(t, "RUNS")
	for seed := first; seed < first+months; seed++ {
		synctest.Test(t, func(t *testing.T) {
			m := newFleetMonth(seed)
			m.run()
			if len(m.faults) > 0 {
				t.Errorf("SEED=%d: %d faults, first:\n%s", seed, len(m.faults), strings.Join(m.faults[:min(3, len(m.faults))], "\n"))
			}
			t.Logf("runs %d, incidents %d, pages %d, %s, groups seen %v", m.runs, m.alertsOpened, m.pages, m.causeSummary(), m.kinds)
		})
	}
}

func TestTheMonthOfManyMachinesFindsHiddenCauses(t *testing.T) {
	for name, overlooks := range map[string]func(*event) bool{
		"no group alerts again": func(e *event) bool { return strings.Contains(e.Group, " ") },
		"clones raise no alert": func(e *event) bool { return e.Kind == kindConflict },
	} {
		synctest.Test(t, func(t *testing.T) {
			m := newFleetMonth(1)
			m.overlooks = overlooks
			m.run()
			if len(m.faults) == 0 || !strings.Contains(m.faults[0], "unannounced") {
				t.Errorf("%s: got the faults %q", name, m.faults)
			}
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
		return metrics.Jobs{Known: true, Prefixes: fleetPrefixes, MaxKeys: 2 * len(m.jobs), Evaluated: m.board.Look()}
	}})
	m.view = view{Settings: &Settings{Prefixes: fleetPrefixes}, leads: true, causes: new(history.Store).Causes(), past: m.board.Past}
	for _, format := range []string{config.FormatPagerDuty, config.FormatAlertmanager, config.FormatSlack} {
		m.journals[format] = &journal{}
		m.journals[format].restart()
	}
	for _, name := range webMachines(0, fleetSize) {
		machine := &fleetMachine{name: name, dead: &cause{}, cutOff: &cause{}, slow: &cause{}, clone: &cause{}}
		m.machines = append(m.machines, machine)
		for _, l := range fleetLines {
			m.jobs = append(m.jobs, &fleetJob{cronLine: l, machine: machine, broken: &cause{}})
		}
	}
	return m
}

func (m *fleetMonth) run() {
	start := unix(time.Now())
	var counted *episode
	for passed := time.Duration(0); passed < month+day && len(m.faults) == 0; passed += fleetStep {
		m.now = start + passed
		startsEpisode := passed%episodeTime == 0 && passed > 0
		if startsEpisode && counted != nil {
			m.checkEpisode(counted)
			counted = nil
		}
		switch {
		case startsEpisode && passed < month/2:
			counted = m.disturb(int(passed / episodeTime))
		case passed > month/2+episodeTime && passed < month && m.random.IntN(100) == 0:
			m.disturb(m.random.IntN(100))
		case m.random.IntN(2000) == 0:
			m.changeLeader()
		}
		m.work()
		time.Sleep(fleetStep / 2)
		m.look()
		time.Sleep(fleetStep / 2)
	}
	if len(m.faults) == 0 {
		m.checkEnd(len(m.journals[config.FormatSlack].Open))
	}
}

// disturb begins a cause of up to seven hours. It returns how often that may page if it is the only one.
func (m *fleetMonth) disturb(kind int) *episode {
	hours := 3 + m.random.IntN(4)
	until := m.now + time.Duration(hours)*time.Hour + time.Duration(10+m.random.IntN(40))*time.Minute
	machine, line := m.machines[m.random.IntN(fleetSize)], fleetLines[m.random.IntN(len(fleetLines)-1)]
	one := m.jobs[m.random.IntN(len(m.jobs))]
	for one.gap > 3*time.Hour { // it might have no tick
		one = m.jobs[m.random.IntN(len(m.jobs))]
	}
	e, namespaces := &episode{pagesBefore: m.pages, least: 1, most: 1}, len(fleetPrefixes)
	begin := func(name string, from, to time.Duration) *cause {
		e.name, m.causes = name, append(m.causes, &cause{name: name, span: span{from, to}})
		return m.causes[len(m.causes)-1]
	}
	nextTick := (m.now + time.Hour - fleetStep).Truncate(time.Hour)
	switch kind % 14 {
	case 0:
		e.least, e.most, machine.dead = namespaces, namespaces, begin("a dead machine", m.now, until)
	case 1:
		e.least, e.most, machine.cutOff = namespaces, namespaces, begin("a machine that is cut off", m.now, until)
	case 2:
		e.least, e.most = 0, 0
		slow := begin("results that take three minutes", m.now, until)
		for _, each := range m.machines {
			each.slow = slow
		}
	case 3:
		broken := begin("a line that fails on many machines", m.now, until)
		m.breakLine(line, func(int) *cause { return broken })
	case 4:
		e.most = 2 + hours
		m.breakLine(fleetLines[0], func(i int) *cause {
			return begin("a line that fails on one more machine", m.now+time.Duration(i)*20*time.Minute, until)
		})
	case 5:
		e.least, e.most = namespaces, handful
		m.kill(m.machines, begin("all machines are dead", m.now, until))
	case 6:
		one.broken = begin("one job fails", m.now, until)
	case 7:
		one.broken = begin("a job fails in its pause", m.now, until)
		m.pause(one, until)
	case 8:
		e.name, e.least, e.most = "a job succeeds in its pause", 0, 0
		m.pause(one, until)
	case 9:
		e.most = namespaces
		m.copyCrontab(machine, begin("a clone", m.now, until))
	case 10:
		e.least, e.most = 2, 2*namespaces
		m.kill(m.machines[:6], begin("a power cut", m.now, m.now+time.Duration(10+m.random.IntN(50))*time.Minute))
		death := m.now + time.Duration(5+m.random.IntN(60))*time.Minute
		m.machines[6+m.random.IntN(fleetSize-6)].dead = begin("a machine that dies during or after a power cut", death, until)
	case 11:
		e.least, e.most = namespaces, namespaces
		machine.dead = begin("a reboot", nextTick, nextTick+fleetStep)
	case 12:
		e.least, e.most = namespaces, namespaces
		m.kill(m.machines, begin("a reboot of all machines", nextTick, nextTick+fleetStep))
	case 13:
		e.least, e.most = 2*namespaces, 2*namespaces
		machine.dead = begin("a reboot", nextTick, nextTick+fleetStep)
		machine.cutOff = begin("a machine that is cut off soon after a reboot", nextTick+10*time.Minute, until)
	}
	return e
}

func (m *fleetMonth) kill(machines []*fleetMachine, c *cause) {
	for _, machine := range machines {
		machine.dead = c
	}
}

// breakLine lets a line fail on all machines but one.
func (m *fleetMonth) breakLine(l cronLine, causeOn func(machine int) *cause) {
	for i, j := range m.jobs[len(fleetLines):] {
		if j.cronLine == l {
			j.broken = causeOn(i / len(fleetLines))
		}
	}
}

func (m *fleetMonth) copyCrontab(original *fleetMachine, c *cause) {
	if original.clone.to+day > m.now { // the incident of the last clone may still be open
		return
	}
	original.clone = c
	for _, j := range m.jobs {
		if j.machine == original {
			j.sharedTicks = 0
		}
	}
}

func (m *fleetMonth) pause(j *fleetJob, until time.Duration) {
	if j.pause.to+day > m.now { // the record has only one pause
		return
	}
	j.pause, j.isFailureAnnounced = span{m.now - time.Second, until}, false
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
	for _, machine := range m.machines {
		hasBooted := machine.dead.to == m.now && !machine.cutOff.has(m.now)
		if hasBooted {
			m.reportBoot(machine)
		}
	}
	for _, j := range m.jobs {
		machine := j.machine
		if m.now%j.gap == 0 {
			m.startTick(j)
		}
		isReachable := !machine.dead.has(m.now) && !machine.cutOff.has(m.now)
		j.blameSilence(m.now)
		for isReachable && len(j.stored) > 0 && j.stored[0].sendAt <= m.now {
			tick := j.stored[0]
			applyNow(m.table, j.result(machine.name, time.Unix(0, int64(tick.at)), tick.ending))
			j.stored = j.stored[1:]
			m.arrive(j, tick)
			if tick.isCloned {
				j.sharedTicks++
			}
		}
	}
}

// reportBoot lets the server hear from a machine before the jobs that it has just missed are late.
func (m *fleetMonth) reportBoot(machine *fleetMachine) {
	for _, prefix := range fleetPrefixes {
		applyNow(m.table, cronLine{name: prefix + bootJob}.result(machine.name, time.Now(), lock.Succeeded))
		m.heard[prefix+machine.name] = m.now
	}
}

// startTick runs a job on its machine, unless that is dead, and on its clone.
func (m *fleetMonth) startTick(j *fleetJob) {
	machine := j.machine
	tick := &fleetTick{at: m.now, sendAt: m.now, arrived: never, ending: lock.Succeeded, silence: silence{j.site(), m.heard[j.site()]}}
	j.ticks = append(j.ticks, tick)
	if j.broken.has(m.now) {
		tick.ending, tick.failedBy = lock.Failed, j.broken
	}
	if machine.slow.has(m.now) {
		tick.sendAt += time.Duration(m.random.IntN(4)) * time.Minute
	}
	if !machine.dead.has(m.now) {
		j.stored = append(j.stored, tick)
		m.runs++
	}
	if machine.clone.has(m.now) {
		applyNow(m.table, j.cloneResult(machine.name, "copy", time.Now(), tick.ending))
		tick.isCloned, j.clonedAt = true, m.now
		m.arrive(j, tick)
	}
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
	m.checkCauses()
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
