//go:build e2e && !race

package notify

import (
	"container/heap"
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/telemetry/history"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
	"github.com/ticketing-io/ticketing/telemetry/jobs/board"
)

// All times of the simulation are Unix times. Things happen at whole seconds, and the webhook looks in between.
const (
	month = 30 * day
	never = time.Duration(math.MaxInt64 / 2)
)

var monthStart = unix(time.Date(2027, 1, 4, 0, 0, 0, 0, time.UTC)) // a Monday

// jobKind is a job as its crontab has it.
type jobKind struct {
	name, schedule   string
	gap              time.Duration // between its starts; 0 for a service
	noPeriod         bool          // it has neither --schedule nor --once-per
	lateAfter, takes time.Duration
	warnAfter        time.Duration
	alertAfter       uint32
	hosts            int
	watched          bool
	// learns means that it has no --warn-after. Its usual runs all take the same time, so warnAfter is the limit that follows.
	learns bool
}

func (k jobKind) hasOneMachine() bool { return k.watched && k.hosts == 1 }

func (k jobKind) key() string {
	if k.hasOneMachine() {
		return "a@db-0"
	}
	return "a"
}

// disturbedTime returns how long things go wrong: a month, or as long as maxTicks take.
func (k jobKind) disturbedTime() time.Duration {
	const maxTicks = 5000
	if k.gap == 0 {
		return month
	}
	return min(month, maxTicks*min(k.gap, day))
}

// mood is how a job's machines behave for a while.
type mood int

const (
	healthy mood = iota
	flaky        // runs fail, take long or hang
	broken       // all runs fail
	tardy        // cron starts it late
	dead         // cron doesn't start it
	blocked      // another client holds its key
	moods
)

// simulation runs one job on a real lock table, with a real board, and a real finder for a pager and for a chat. Its machines write down
// what they do in truth. The queue is its own, and follows core/service.
type simulation struct {
	truth
	random *rand.Rand
	agenda agenda
	now    time.Duration
	mood   mood

	table         *lock.Machine
	epoch         uint64
	epochStart    time.Duration // it is in the future during an outage
	holder        *trueRun
	foreignHolder bool
	paused        bool
	queue         []*trueWait
	claims        uint64

	board       *board.Board
	pager, chat journal
	view        view
	looks       map[time.Duration]bool // that are on the agenda
	mistake     *mistake
}

// simulate runs a month of problems, and then enough calm time for two successes. m may be nil.
func simulate(t *testing.T, k jobKind, seed uint64, m *mistake) (result *truth) {
	synctest.Test(t, func(*testing.T) { result = newSimulation(k, seed, m).run() })
	return result
}

func newSimulation(k jobKind, seed uint64, m *mistake) *simulation {
	s := &simulation{
		truth: truth{jobKind: k}, random: rand.New(rand.NewPCG(seed, uint64(k.gap+k.takes))), now: monthStart, table: lock.New(),
		view: view{Settings: &Settings{}, leads: true, causes: new(history.Store).Causes()}, looks: map[time.Duration]bool{}, mistake: m,
	}
	s.board = board.New(board.Source{Leader: s.leader, Changes: s.changes})
	s.view.past = s.board.Past
	s.pager.prepare(config.FormatPagerDuty, "", s.time())
	s.chat.prepare(config.FormatSlack, "", s.time())
	return s
}

func (s *simulation) run() *truth {
	k := s.jobKind
	s.elect()
	s.apply(lock.Command{Kind: lock.KindLevel, Level: lock.Level})

	end := monthStart + k.disturbedTime() + 3*k.gap + 6*time.Hour + min(3*k.gap, 2*day)
	if k.gap == 0 {
		end += day
		s.startService()
	} else {
		s.at(monthStart, s.tick)
	}
	for range 60 {
		s.at(monthStart+time.Hour+s.upTo(k.disturbedTime()), s.disturb)
	}
	for t := monthStart; t < end; t += 30 * time.Minute {
		s.lookAt(t)
	}
	for len(s.agenda) > 0 && s.agenda[0].at < end {
		next := heap.Pop(&s.agenda).(appointment)
		s.now = next.at
		next.do()
	}
	s.end, s.openInChat = end, len(s.chat.Open)
	return &s.truth
}

func (s *simulation) time() time.Time { return time.Unix(0, int64(s.now)) }
func (s *simulation) calm() bool      { return s.now >= monthStart+s.disturbedTime() }
func (s *simulation) serves() bool    { return s.now >= s.epochStart }

func (s *simulation) chance(p float64) bool { return s.random.Float64() < p }

// upTo returns a random number of whole seconds.
func (s *simulation) upTo(d time.Duration) time.Duration {
	return time.Duration(s.random.Int64N(int64(d/time.Second)+1)) * time.Second
}

func (s *simulation) at(t time.Duration, do func()) { heap.Push(&s.agenda, appointment{t, do}) }

// send does something that needs the server. During an outage, the client tries until it is over.
func (s *simulation) send(t time.Duration, do func()) {
	s.at(t, func() {
		if s.serves() {
			do()
		} else {
			s.send(s.epochStart+s.upTo(8*time.Second), do)
		}
	})
}

// apply commits an entry. Without a command, that only lets leases expire.
func (s *simulation) apply(commands ...lock.Command) (result lock.Result) {
	for i := range commands {
		commands[i].Key, commands[i].Wall = s.key(), s.now
	}
	var out lock.Outcome
	s.table.Apply(&lock.Entry{Epoch: s.epoch, Elapsed: s.now - s.epochStart, Commands: commands}, &out)
	s.lookAt(s.now)
	if len(commands) > 0 {
		result = out.Results[0]
	}
	return result
}

// elect starts a new leader, which has only the ledgers of the last one.
func (s *simulation) elect() {
	var out lock.Outcome
	s.table.Apply(&lock.Entry{First: uint64(s.now / time.Microsecond)}, &out)
	s.epoch, s.epochStart, s.differsSince = out.Epoch, s.now, 0
	for _, j := range []*journal{&s.pager, &s.chat} {
		copied := encode(&j.ledger)
		j.ledger = ledger{}
		if err := json.Unmarshal(copied, &j.ledger); err != nil {
			panic(err)
		}
		j.restart()
	}
	s.watch(s.now)
	if s.watched {
		s.watch(s.now + resultWait)
	}
}

// watch lets the webhook look after a time at which a rule may apply. A look in each second would take minutes.
func (s *simulation) watch(t time.Duration) {
	for _, delay := range []time.Duration{0, 2 * time.Second, 15 * time.Second, 17 * time.Second} {
		s.lookAt(t + delay)
	}
}

func (s *simulation) lookAt(t time.Duration) {
	if !s.looks[t] {
		s.looks[t] = true
		s.at(t+time.Second/2, func() { delete(s.looks, t); s.look() })
	}
}

func (s *simulation) leader() jobs.Leader {
	l := jobs.Leader{Since: time.Unix(0, int64(s.epochStart))}
	for _, o := range s.outages {
		l.Outages = append(l.Outages, lock.Outage{From: o.from, To: o.to})
	}
	if slices.ContainsFunc(s.queue, s.isQueued) {
		l.Waiting = map[string]bool{s.key(): true}
	}
	if s.mistake != nil && s.mistake.ofWaiters != nil {
		s.mistake.ofWaiters(&l)
	}
	return l
}

// changes hides the record's outages. This leader commits no lock.Beat, so each quiet time looks like one.
func (s *simulation) changes(mark lock.JobMark) lock.JobChanges {
	changes := s.table.JobsSince(mark)
	for i, j := range changes.Records {
		changes.Records[i] = new(*j)
		changes.Records[i].Outages = nil
	}
	return changes
}

func (s *simulation) look() {
	if s.table.Job(s.key()) == nil || !s.serves() {
		return
	}
	time.Sleep(time.Until(s.time()))
	s.view.now, s.view.jobs = s.time(), s.board.Look()
	if s.mistake != nil && s.mistake.ofJob != nil {
		wrong := *s.view.jobs[0]
		s.mistake.ofJob(&wrong, s)
		s.view.jobs = []*jobs.Status{&wrong}
	}

	for _, e := range s.find(&s.pager, true) {
		s.receive(&e, s.now)
	}
	s.messages += len(s.find(&s.chat, false))
	s.checkConsole(s.view.jobs[0].Incident != nil, s.now)
}

// find returns a receiver's new events. Some rounds are followed by a full one, which must find nothing more.
func (s *simulation) find(j *journal, pages bool) []event {
	round := func() []event {
		j.prepare(j.Format, "", s.view.now)
		j.changed = false
		newFinder(j, &s.view, pages, new(eventCounts)).ofJobs(nil)
		found := j.Outbox.Waiting
		j.Outbox.Waiting = nil
		return found
	}
	found := round()
	isChecked := !j.changed && s.now/time.Second%3 == 0
	if isChecked {
		kept := j.rounds
		j.rounds = rounds{}
		skipped := round()
		if len(skipped) > 0 {
			s.faultf("skipped: at %s, only a full round finds %+v", clock(s.now), skipped)
		}
		j.rounds = kept
	}
	return found
}

// disturb causes a change of leader, an outage of all nodes or a pause.
func (s *simulation) disturb() {
	switch n := s.random.IntN(10); {
	case s.calm(), s.learns: // a slow run that nobody could report may raise the limit
	case n < 4:
		s.stopServing(time.Second + s.upTo(3*time.Second))
	case n < 6:
		s.stopServing(30*time.Second + s.upTo(5*time.Minute))
	case n < 7:
		s.stopServing(s.upTo(3*time.Hour) + time.Second)
	default:
		s.pause(time.Minute + s.upTo(min(3*s.gap, 2*day)))
	}
}

func (s *simulation) stopServing(d time.Duration) {
	if !s.serves() {
		return
	}
	s.apply()
	s.epochStart = s.now + d
	s.outages = append(s.outages, span{s.now, s.epochStart})
	s.at(s.epochStart-time.Millisecond, func() { s.now = s.epochStart; s.elect() })
	for _, w := range s.queue {
		w.back = s.epochStart + s.upTo(8*time.Second)
		s.send(w.back, s.handOver)
	}
	if victim := s.holder; victim != nil && d >= 30*time.Second { // it can't renew
		s.send(s.now, func() { s.finish(victim, lock.Interrupted) })
	}
}

func (s *simulation) pause(d time.Duration) {
	if s.paused || !s.serves() || s.gap == 0 || s.calm() {
		return
	}
	s.apply(lock.Command{Kind: lock.KindPause, Cooldown: lock.MaxPause, Cause: &lock.Cause{By: "ann"}})
	s.paused, s.pauses = true, append(s.pauses, span{s.now, never})
	if p := s.periods[len(s.periods)-1]; p.asked != never && len(p.runs) == 0 {
		p.skipped = true
	}
	for _, w := range slices.Clone(s.queue) {
		w.period.skipped = true
		s.leave(w)
	}
	s.send(s.now+d, func() {
		s.apply(lock.Command{Kind: lock.KindResume})
		s.paused, s.pauses[len(s.pauses)-1].to = false, s.now
		s.watch(s.now)
	})
}

// changeMood lets a problem begin about four times a day, or in every second period of a rare job.
func (s *simulation) changeMood(since time.Duration) {
	switch {
	case s.calm() || len(s.runs) == 0:
		s.mood = healthy
	case s.mood == healthy && s.chance(min(0.6, since.Hours()/6)), s.mood != healthy && s.chance(0.1):
		s.mood = []mood{flaky, flaky, flaky, broken, tardy, dead, blocked}[s.random.IntN(int(moods)+1)]
	case s.chance(0.3):
		s.mood = healthy
	}
}

// tick lets cron start the job on each machine.
func (s *simulation) tick() {
	p := &truePeriod{span: span{s.now, s.now + s.gap}, asked: never}
	s.periods = append(s.periods, p)
	s.at(p.to, s.tick)
	s.changeMood(s.gap)
	s.lookAt(s.now)
	s.at(p.from+min(s.lateAfter, time.Hour, s.gap)-time.Second, func() {
		if p.successAt() == never {
			s.watch(s.now + time.Second)
			s.watch(p.from + min(s.lateAfter, s.gap))
			s.watch(p.to)
		}
	})
	if s.mood == blocked {
		s.block()
	}
	for host := range s.hosts {
		delay := time.Second + s.upTo(2*time.Second)
		switch {
		case s.mood == dead, s.mood != healthy && s.chance(0.2):
			continue
		case s.mood == tardy:
			delay = s.upTo(s.gap - time.Second)
		case host > 0 && s.chance(0.3):
			delay = s.upTo(min(s.lateAfter, s.gap) - time.Second)
		}
		s.send(s.now+delay, func() { s.ask(p, host) })
	}
}

// block lets a client hold the key without running the job.
func (s *simulation) block() {
	if !s.serves() || s.watched || s.holder != nil || s.foreignHolder || s.paused {
		return
	}
	token := s.apply(lock.Command{Kind: lock.KindGrant, Lease: 2 * month, Holder: lock.Holder{Name: "other"}}).Token
	s.foreignHolder = true
	s.send(s.now+s.upTo(min(2*s.gap, 8*time.Hour)), func() {
		s.apply(lock.Command{Kind: lock.KindRelease, Token: token})
		s.foreignHolder = false
		s.handOver()
	})
}

func (s *simulation) startService() {
	p := &truePeriod{span: span{s.now, never}}
	for host := range s.hosts {
		s.send(s.now+time.Second, func() { s.ask(p, host) })
	}
}

func (s *simulation) request(kind lock.Kind, p *truePeriod, host int) lock.Command {
	holder, gap := fmt.Sprintf("db-%d job[7]", host), s.gap
	if s.noPeriod {
		gap = 0
	}
	options := &lock.Options{Job: true, Schedule: scheduleAt(time.Unix(0, int64(p.from)), s.schedule, gap, s.lateAfter, holder)}
	options.Alerts = lock.Alerts{WarnAfter: s.warnAfter, AlertAfter: s.alertAfter}
	if s.learns {
		options.WarnAfter = 0
	}
	return lock.Command{Kind: kind, Lease: 2 * month, Holder: lock.Holder{Name: holder}, Options: options}
}

func (s *simulation) isDone(p *truePeriod) bool {
	return s.table.Job(s.key()).Prevents(&s.request(lock.KindRun, p, 0).Options.Schedule) == lock.Skipped
}

// ask is a start of the run command.
func (s *simulation) ask(p *truePeriod, host int) {
	if s.now >= p.to || !s.watched && s.isDone(p) {
		return
	}
	p.asked = min(p.asked, s.now)
	isTaken := s.holder != nil || s.foreignHolder || s.paused || len(s.queue) > 0
	if s.watched || !isTaken {
		s.start(p, host)
		return
	}

	s.apply(s.request(lock.KindAsk, p, host))
	s.watch(s.now + s.lateAfter)
	p.skipped = p.skipped || s.paused
	givesUp := s.mood != healthy && s.gap != 0 && s.chance(0.2)
	if s.paused || givesUp {
		return
	}
	w := &trueWait{span: span{s.now, never}, period: p, host: host}
	p.waits, s.queue = append(p.waits, w), append(s.queue, w)
	s.at(p.to, func() { s.leave(w) })
}

// isQueued reports whether the leader knows of a waiter.
func (s *simulation) isQueued(w *trueWait) bool { return s.now >= w.back }

func (s *simulation) leave(w *trueWait) {
	if w.to == never {
		w.to, s.queue = s.now, slices.DeleteFunc(s.queue, func(other *trueWait) bool { return other == w })
		s.lookAt(s.now)
	}
}

// handOver skips the waiters whose period is done, and grants the key to the next one.
func (s *simulation) handOver() {
	for _, w := range slices.Clone(s.queue) {
		switch {
		case !s.isQueued(w):
		case s.isDone(w.period) || s.now >= w.period.to:
			s.leave(w)
		case s.holder == nil && !s.foreignHolder:
			s.leave(w)
			s.start(w.period, w.host)
		}
	}
}

// fate decides how long a run lasts, and how it ends.
func (s *simulation) fate() (time.Duration, lock.Ending) {
	failure := []lock.Ending{lock.Failed, lock.Failed, lock.TimedOut, lock.Lost}[s.random.IntN(4)]
	if s.watched {
		failure = lock.Failed
	}
	if s.gap == 0 {
		s.changeMood(day)
		lives := map[mood]time.Duration{healthy: day, flaky: 20 * time.Minute, broken: time.Minute, dead: time.Minute}
		return time.Second + s.upTo(lives[s.mood]), failure
	}

	usual := time.Second + s.upTo(s.takes)
	if s.learns {
		usual = s.takes
	}
	either := []lock.Ending{lock.Succeeded, failure}[s.random.IntN(2)]
	switch n := s.random.IntN(10); {
	case s.mood == healthy:
		return usual, lock.Succeeded
	case s.mood == broken:
		return usual, failure
	case n < 4 && s.learns:
		return s.warnAfter + time.Minute + s.upTo(s.gap/2), either
	case n == 0:
		return time.Second + s.upTo(s.warnAfter-time.Second), either
	case n == 1:
		return s.warnAfter + s.upTo(min(30*s.gap, 6*time.Hour)), either
	}
	return usual, either
}

func (s *simulation) start(p *truePeriod, host int) {
	lasts, ending := s.fate()
	r := &trueRun{span: span{s.now, never}, period: p, host: host}
	p.runs, s.runs = append(p.runs, r), append(s.runs, r)
	s.claims++
	if s.watched {
		r.token = s.claims
		s.report(r, 0)
	} else {
		cmd := s.request(lock.KindHold, p, host)
		cmd.Claim, cmd.Stoppable = lock.Claim{1, byte(s.claims), byte(s.claims >> 8), byte(s.claims >> 16)}, true
		if ending == lock.Lost && !s.calm() {
			cmd.Lease = lasts
		}
		r.token, s.holder = s.apply(cmd).Token, r
	}
	if s.gap == 0 && s.calm() {
		s.watch(s.now + time.Hour)
		return
	}

	s.send(s.now+lasts, func() { s.finish(r, ending) })
	hangs := s.warnAfter != 0 && lasts > s.warnAfter
	if hangs {
		s.watch(s.now + s.warnAfter)
	}
	switch {
	case hangs && !s.watched && !s.learns && s.chance(0.3):
		s.send(s.now+s.warnAfter+s.upTo(lasts-s.warnAfter), func() { s.stop(r) })
	case s.mood != healthy && s.chance(0.1):
		s.at(s.now+s.upTo(lasts+2*time.Second), s.disturb)
	}
}

// stop is "ticketing locks stop --pause".
func (s *simulation) stop(r *trueRun) {
	if r.to != never {
		return
	}
	s.pause(time.Minute + s.upTo(min(3*s.gap, 2*day)))
	s.apply(lock.Command{Kind: lock.KindStop, Token: r.token, Cause: &lock.Cause{By: "ann"}})
	r.stopped = true
	s.finish(r, lock.Interrupted)
}

func (s *simulation) report(r *trueRun, e lock.Ending) {
	cmd := s.request(lock.KindWatch, r.period, r.host)
	cmd.Notice, cmd.Report.Ending = &lock.Notice{Watch: r.token, Ran: s.now - r.from}, e
	s.apply(cmd)
}

func (s *simulation) finish(r *trueRun, e lock.Ending) {
	switch {
	case r.to != never:
		return
	case s.watched:
		s.report(r, e)
	case e != lock.Lost:
		s.apply(finish(r.token, e))
	default:
		s.apply()
		if s.table.Job(s.key()).Running.Token == r.token { // the time without a leader doesn't count towards its lease
			s.send(s.now+time.Second, func() { s.finish(r, e) })
			return
		}
	}
	r.to, r.succeeded, r.interrupted = s.now, e.Success(), e == lock.Interrupted
	if !r.succeeded || len(s.pager.Open) > 0 || s.now >= r.period.to {
		s.watch(s.now)
	}
	if !r.succeeded {
		s.lookAt(s.now + retryTime)
	}
	if !r.succeeded && s.isFrequent() {
		s.watch(s.now + nextRunWait)
	}
	if s.watched {
		return
	}

	s.holder = nil
	cooldown := s.upTo(3 * time.Second)
	if !r.succeeded && s.gap >= time.Hour && s.chance(0.2) { // then only the waiter shows that a retry will come
		cooldown += retryTime
	}
	s.send(s.now+cooldown, s.handOver)
	if s.gap == 0 {
		restart := time.Second + s.upTo(10*time.Second)
		if s.mood == dead {
			restart += s.upTo(time.Hour)
		}
		s.send(s.now+restart, func() { s.ask(r.period, r.host) })
	}
}
