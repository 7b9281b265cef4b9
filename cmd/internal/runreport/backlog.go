package runreport

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/ticketing-io/ticketing/cmd/internal/background"
)

const (
	// SilentFor is the age of the oldest undelivered result from which each run prints a line. Cron's mail may be the only sign
	// of a dead server.
	SilentFor = 15 * time.Minute
	// resumeTime limits Resume.
	resumeTime = 500 * time.Millisecond
)

// nextRun says what happens to a stored result that has no sender.
const nextRun = "a later run delivers it if that directory is kept"

// backlog is the last look of a run at the store.
type backlog struct {
	machine *Machine
	store   *store
	order   Order
	now     moment

	cause       error // why the run has stored its own result, or nil
	isReachable bool  // a server has just taken a result, so what a sender has last said is outdated
}

// Resume does for a run that is not watched what Finish does beside its own result: it restarts the sender of the client's
// destination if results wait, and returns the line about them, or "". It creates no store, and returns within half a second.
func (m Machine) Resume() string {
	line, _ := within(resumeTime, func(say func(string) bool) {
		s, order := m.openExisting()
		if s == nil {
			return
		}
		defer s.close()
		releases := backlog{machine: &m, store: s, order: order.ofReleases()}
		if len(s.results(releases.order.destination)) > 0 {
			_ = releases.startSender() // the next run tries again
		}
		b := backlog{machine: &m, store: s, order: order, now: m.clock.now()}
		b.settle("", say)
	})
	return line
}

// openExisting returns the store with an order for the client's destination, or nil if there is no store.
func (m *Machine) openExisting() (*store, Order) {
	for _, dir := range m.Dirs {
		s, err := openStore(dir)
		if err == nil {
			config := background.WithAbsolutePaths(m.Client)
			return s, Order{dir: dir, destination: destinationOf(config), client: config, clock: m.clock}
		}
	}
	return nil, Order{}
}

// settle starts a sender if one is needed, and says the run's own line together with what the store adds.
func (b *backlog) settle(own string, say func(string) bool) {
	var startErr error
	if len(b.store.results(b.order.destination)) > 0 {
		startErr = b.startSender()
	}

	b.store.tidy(b.now)
	notes := b.store.list(ofKind(kindNote))
	heard := say(joinLines(own, b.describeNotes(notes), b.describeWaiting(startErr)))
	if !heard {
		return
	}
	for _, e := range notes {
		b.store.remove(e)
	}
}

// startSender tries the lock first, because a sender couldn't say that the file system has no locks. Beside a live sender, it
// starts another only to sync a new result.
func (b *backlog) startSender() error {
	unlock, err := b.store.lock(b.order.destination)
	switch {
	case err == nil:
		unlock()
	case !errors.Is(err, errLocked):
		return err
	case b.order.unsynced == "":
		return nil
	}
	return b.machine.StartSender(b.order)
}

func (b *backlog) describeNotes(notes []entry) string {
	if len(notes) == 0 {
		return ""
	}
	text := fmt.Sprintf("a result in %s is not recorded", b.store.dir())
	b.store.recall(notes[0], &text)
	if len(notes) > 1 {
		text += fmt.Sprintf(" (and %d more results were rejected or dropped)", len(notes)-1)
	}
	return text
}

// describeWaiting returns "" while the waiting results can be expected to arrive soon.
func (b *backlog) describeWaiting(startErr error) string {
	waiting := b.store.results(b.order.destination)
	if len(waiting) == 0 {
		return ""
	}
	oldest, err := b.store.load(waiting[0])
	if isGone(err) { // a sender is delivering them
		return ""
	}
	if err != nil {
		return fmt.Sprintf("the result in %s/%s cannot be delivered: %v", b.store.dir(), waiting[0], err)
	}

	var last trouble
	if !b.isReachable || oldest.origin != b.origin() {
		b.store.recall(entry(b.order.destination+kindTrouble), &last)
	}
	if b.cause != nil && !last.Final {
		last.Text = b.cause.Error()
	}
	age := b.now.since(oldest.ended)
	text := fmt.Sprintf("the result of %q is not delivered yet, after %s (%d waiting in %s)",
		oldest.key, age.Round(time.Second), len(waiting), b.store.dir())
	switch {
	case startErr != nil:
		return joinLines(text, fmt.Sprintf("cannot start its sender: %v", startErr), nextRun, last.Text)
	case b.machine.SenderRisk != "":
		return joinLines(text, b.machine.SenderRisk, nextRun, last.Text)
	case age >= SilentFor || last.Final:
		return text + ": " + cmp.Or(last.Text, "its sender tries again within a minute")
	}
	return ""
}

// origin returns that of the cluster that has served last, or 0.
func (b *backlog) origin() uint64 {
	var known cluster
	b.store.recall(entry(b.order.destination+kindCluster), &known)
	return known.Origin
}
