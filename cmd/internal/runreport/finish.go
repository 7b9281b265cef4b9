package runreport

import (
	"cmp"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/client"
)

// The times after the end of a run.
const (
	// handOverTime is when a result goes to the store if no server has answered.
	handOverTime = 600 * time.Millisecond
	// resultTime replaces it if the result can't be stored, or its sender may not survive.
	resultTime = 800 * time.Millisecond
	// finishTime is when Finish returns, whatever hangs. With the exit, it stays below a second.
	finishTime = 920 * time.Millisecond
	// unwindTime is how long a cancelled goroutine gets to end, and to say why it has failed.
	unwindTime = 30 * time.Millisecond
	// turnTime is the step in which finishTime is counted.
	turnTime = 10 * time.Millisecond
)

// useStore recalls the cluster. It then delivers what a dead sender has left, until the run ends.
func (r *Reporter) useStore(to *servers) {
	defer close(r.helped)
	s, err := createStore(r.machine.Dirs)
	var earlier cluster
	if err == nil {
		s.recall(entry(to.destination()+kindCluster), &earlier)
	}
	r.update(func(p *progress) { p.store, p.storeErr, p.earlier = s, err, earlier })
	close(r.recalled)
	if err != nil || len(s.results(to.destination())) == 0 {
		return
	}

	helper := &sender{Order: r.machine.order(s, to), store: s, known: earlier}
	_ = helper.run(r.helping, 0) // the sender that Finish starts takes over
}

func (r *Reporter) rememberCluster() {
	p := r.snapshot()
	isNews := p.seen != cluster{} && p.seen != p.earlier
	if isNews && p.store != nil {
		p.store.remember(entry(p.servers.destination()+kindCluster), p.seen)
		r.update(func(now *progress) { now.earlier = p.seen })
	}
}

// Finish reports the end of the run, and returns within a second. It returns the line that the job's author must read, or "".
func (r *Reporter) Finish(outcome client.ReleaseOptions) string {
	began := time.Now()
	r.outcome, r.ended = outcome, r.machine.clock.now()
	r.endRun()

	line, inTime := within(finishTime, func(say func(string) bool) { r.settle(began, say) })
	if inTime {
		return line
	}
	p := r.snapshot()
	switch {
	case p.delivered:
		return p.warning
	case p.stored:
		text := fmt.Sprintf("the result of %q is not delivered yet, and waits in %s", r.run.Key, p.store.dir())
		return joinLines(text, cmp.Or(r.machine.SenderRisk, "its sender may not have started"), nextRun)
	case p.store != nil:
		return fmt.Sprintf("the result of %q may not be recorded, but the command was not affected: %s did not respond in time",
			r.run.Key, p.store.dir())
	}
	return r.notRecorded(&p)
}

// within returns what work says, once work has ended or its time is over. say reports whether the caller has received the line.
//
// The time in which this process gets no processor hardly counts. The limit is for work that hangs. On a machine that is
// overloaded at midnight, it would pass before work has had its turn, and the result would be lost.
func within(limit time.Duration, work func(say func(line string) bool)) (line string, inTime bool) {
	said, ended, left := make(chan string), make(chan struct{}), make(chan struct{})
	defer close(left)
	go func() {
		defer close(ended)
		work(func(line string) bool {
			select {
			case said <- line:
				return true
			case <-left:
				return false
			}
		})
	}()

	for limit > 0 {
		turn := time.Now()
		select {
		case line = <-said:
			inTime = true
		case <-ended:
			return line, inTime
		case <-time.After(min(turnTime, limit)):
		}
		runtime.Gosched() // timers overtake goroutines that return from a system call
		limit -= min(time.Since(turn), 2*turnTime)
	}
	return line, inTime
}

// settle waits for the result's answer, or stores the result.
func (r *Reporter) settle(began time.Time, say func(string) bool) {
	p := r.endReports(began)
	if p.store == nil {
		say(r.verdict(&p))
		return
	}
	defer p.store.close()

	b := backlog{machine: &r.machine, store: p.store, order: r.machine.order(p.store, p.servers), now: r.ended}
	own := r.verdict(&p)
	mayArriveLater := !p.delivered && !isFinal(p.err)
	if mayArriveLater {
		stored, err := p.store.put(b.order.destination, r.result(&p), p.resent)
		r.update(func(now *progress) { now.stored = err == nil })
		b.order.unsynced, b.cause, own = stored, p.err, p.warning
		if err != nil {
			p.storeErr = err
			b.order.unsynced, own = "", r.notRecorded(&p)
		}
	}
	b.isReachable = p.delivered
	r.rememberCluster()
	b.settle(own, say)
}

// endReports returns the progress when the run sends nothing any more. It can hang, like all that uses files.
func (r *Reporter) endReports(began time.Time) progress {
	await(r.reported, handOverTime)
	p := r.snapshot()
	deadline := began.Add(handOverTime)
	if p.store == nil || r.machine.SenderRisk != "" {
		deadline = began.Add(resultTime)
	}
	await(r.reported, time.Until(deadline))
	r.giveUp()
	await(r.reported, unwindTime)

	if r.snapshot().servers == nil { // it has had no turn yet, and nothing can be stored without the settings
		<-r.reported
	}
	p = r.snapshot()
	if p.servers == nil {
		r.stopHelp()
		return p
	}
	if p.delivered && r.machine.SenderRisk != "" { // only runs deliver here
		await(r.helped, time.Until(deadline))
	}
	r.stopHelp()
	<-r.helped // it opens the store, and may have the lock that the next sender needs
	return r.snapshot()
}

func await(done <-chan struct{}, limit time.Duration) {
	select {
	case <-done:
	case <-time.After(limit):
	}
}

// verdict returns the line for a result that is not stored.
func (r *Reporter) verdict(p *progress) string {
	if p.delivered {
		return p.warning
	}
	return r.notRecorded(p)
}

var errNoAnswer = errors.New("no server answered in time")

func (r *Reporter) notRecorded(p *progress) string {
	err := p.err
	if !isFinal(err) {
		err = errors.Join(errNoAnswer, err, p.storeErr)
	}
	return NotRecorded(r.run.Key, err)
}

// NotRecorded returns the line for a run whose result is lost.
func NotRecorded(key string, why error) string {
	return fmt.Sprintf("the result of %q is not recorded, but the command was not affected: %v", key, why)
}

// joinLines joins the texts that are not empty.
func joinLines(texts ...string) string {
	return strings.Join(slices.DeleteFunc(texts, func(t string) bool { return t == "" }), "; ")
}
