package notify

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

const (
	// maxAttempts is how often a message is sent. The pauses grow from 1 s to 256 s.
	maxAttempts = 6
	// chatInterval is the time between two batches for a chat. Those about health may be early by healthLead in total.
	chatInterval = 30 * time.Second
	healthLead   = 4 * chatInterval
)

// sender reports to one receiver. Other goroutines use only the fields above the blank line.
type sender struct {
	views     chan *view // has the latest one
	stop      context.CancelFunc
	last      lastFailure
	events    eventCounts
	tested    atomic.Bool // the receiver has accepted a test since the last step
	published atomic.Pointer[snapshot]
	// blockedSince is the time since which the receiver has accepted none of its waiting events, or nil.
	blockedSince atomic.Pointer[time.Time]

	Config
	notifier *Notifier
	name     string
	target   config.Target
	address  string // addressOf(target)
	format   format
	saver    *saver

	own        journal // of this node's outages
	cluster    journal // of all else; only the leader changes it
	leads      bool
	hadLeader  bool      // since the sender's start
	nextAt     time.Time // when a chat may get the next batch
	nextBulkAt time.Time // the same for a batch with only laneBulk, which doesn't move nextAt
	quietUntil time.Time // the end of the pause that the receiver has asked for
	deferred   deferredMails
	notes      noteDelivery
	aside      chan func() // gets the end of postAside; nil unless that is posting
}

// journal is a ledger with the state that need not survive the process.
type journal struct {
	ledger
	differences differences
	rounds      rounds
	attempts    int
	retryAt     time.Time
	remindAt    time.Time
	repeats     repeats
}

// restart forgets all but the ledger.
func (j *journal) restart() {
	*j = journal{ledger: j.ledger, differences: differences{}, repeats: repeats{ended: map[string]end{}}}
}

// eventCounts are numbers of events.
type eventCounts struct{ delivered, omitted, undelivered atomic.Uint64 }

func newSender(n *Notifier, c Config, name string, stop context.CancelFunc) *sender {
	c.Logger = c.Logger.With("receiver", name)
	s := &sender{views: make(chan *view, 1), stop: stop, Config: c, notifier: n, name: name}
	s.own.restart()
	s.cluster.restart()
	return s
}

// show replaces a view that the sender has not read yet. It never blocks, because it has only one caller.
func (s *sender) show(v *view) {
	select {
	case <-s.views:
	default:
	}
	s.views <- v
}

func (s *sender) run(ctx context.Context) {
	s.load()
	defer s.saver.close()
	for {
		select {
		case <-ctx.Done():
			if s.aside != nil {
				finish := <-s.aside
				finish()
			}
			return
		case finish := <-s.aside:
			finish()
		case v := <-s.views:
			s.step(ctx, v)
		}
	}
}

// step posts only what an earlier step has sealed and published. In between, it is saved and copied.
func (s *sender) step(ctx context.Context, v *view) {
	at := slices.IndexFunc(v.Receivers, func(t config.Target) bool { return t.Name == s.name })
	s.retarget(v.Receivers[at])
	wasTested := s.tested.Swap(false)
	if wasTested {
		s.own.retryAt, s.cluster.retryAt, s.notes.retryAt, s.quietUntil = v.now, v.now, v.now, v.now
	}
	s.followLeadership(ctx, v, wasTested)
	s.identify(v)
	s.find(v)

	journals := []*journal{&s.own}
	if s.leads {
		journals = append(journals, &s.cluster)
	}
	for _, j := range journals {
		if j.Outbox.Sending != nil && !time.Now().Before(j.retryAt) && !s.isQuiet() {
			s.attempt(ctx, j, v.Origin)
		}
		s.sealIfDue(j, v)
	}
	isIdle := !slices.ContainsFunc(journals, func(j *journal) bool { return j.Outbox.Sending != nil })
	if isIdle {
		s.retryDeferredMail(ctx)
		s.sendNotes(ctx, v)
	}
	s.noteBlocked(journals)
	s.publish() // only here, because it encodes the whole ledgers
	for _, j := range journals {
		if s.format.forgets && j.attempts == 0 && !s.isQuiet() {
			s.repeat(ctx, j, v)
		}
	}
}

// noteBlocked keeps blockedSince up to date.
func (s *sender) noteBlocked(journals []*journal) {
	hasEvents := func(j *journal) bool { return j.Outbox.Sending != nil || len(j.Outbox.Waiting) > 0 }
	if s.last.Load().reachesSomebody() || !slices.ContainsFunc(journals, hasEvents) {
		s.blockedSince.Store(nil)
		return
	}
	s.blockedSince.CompareAndSwap(nil, new(time.Now()))
}

// retarget applies the receiver's settings. A corrected address is tried at once.
func (s *sender) retarget(t config.Target) {
	address := addressOf(t)
	if address != s.address {
		s.own.attempts, s.own.retryAt = 0, time.Time{}
		s.cluster.attempts, s.cluster.retryAt = 0, time.Time{}
		s.quietUntil, s.deferred, s.notes = time.Time{}, nil, noteDelivery{}
		s.last.Store(nil)
		s.last.delivery.Store(nil)
	}
	s.target, s.address, s.format = t, address, formats[t.Format]
}

// addressOf changes if other people may get the messages. Its values are stored.
func addressOf(t config.Target) string {
	return shortHash(t.URL + "\n" + t.RoutingKey + strings.Join(t.To, ","))
}

// followLeadership keeps the cluster's ledger as new as possible, and tells the leader of a successful test.
func (s *sender) followLeadership(ctx context.Context, v *view, wasTested bool) {
	if v.leads != s.leads {
		s.cluster.restart()
		s.notes = noteDelivery{deferred: s.notes.deferred}
		s.last.Store(nil)
	}
	switch {
	case v.leads && !s.leads:
		s.copyFromAll(ctx, v)
		s.cluster.separateNotes()
	case v.follows():
		s.adopt(s.fetch(ctx, v.state.Leader, s.cluster.Version, wasTested))
	}
	s.leads = v.leads
	s.hadLeader = s.hadLeader || v.leads || v.follows()
}

// find adds the events that are due to the outboxes.
func (s *sender) find(v *view) {
	finderOf := func(j *journal) *finder {
		j.prepare(s.target.Format, s.address, v.now)
		return newFinder(j, v, s.format.pages, &s.events)
	}
	getsHealth := s.target.Namespaces == nil
	own := finderOf(&s.own)
	if getsHealth || len(own.Open) > 0 {
		own.ofMissingLeader(&s.cluster.ledger, s.hadLeader)
	}
	if !s.leads {
		return
	}

	f := finderOf(&s.cluster)
	if getsHealth {
		f.ofOutages(s.own.Open[clusterOutage.String()] != nil)
	} else {
		f.forgetOutages()
	}
	f.ofJobs(s.target.Namespaces)
	switch {
	case !getsHealth:
		f.closeHealth()
	case s.format.pages:
		f.ofNotices()
	default:
		f.ofHealth(!s.format.mails)
	}
	if getsHealth && s.format.pages {
		f.ofRemovedMembers()
	}
	f.ofStuckLocks(s.target.Namespaces)
	f.ofOtherReceivers(s.target)
	if !s.format.pages {
		f.ofOverlaps(s.target.Namespaces)
		s.cluster.remindAt = f.remind(s.cluster.remindAt)
	}
}

// sealIfDue starts the next batch.
func (s *sender) sealIfDue(j *journal, v *view) {
	box := &j.Outbox
	if box.Sending != nil || len(box.Waiting) == 0 {
		return
	}
	if s.format.mails && !box.deservesMail(v.now) {
		return
	}
	if !s.format.pages && !s.takeTurn(box) {
		return
	}

	var counts jobs.Counts
	if s.leads {
		counts = v.counts(s.target.Namespaces)
		newFinder(j, v, s.format.pages, &s.events).recountGroups()
	}
	box.seal(s.format.batchSize, counts)
	j.changed = true
}

// takeTurn reports whether a chat may get its waiting events now. If so, it sets the time of the next batch.
func (s *sender) takeTurn(box *outbox) bool {
	now, first := time.Now(), box.Waiting[0].lane()
	due := [lanes]time.Time{s.nextAt.Add(-healthLead), s.nextAt, later(s.nextAt, s.nextBulkAt)}[first]
	onlyGreeting := len(box.Waiting) == 1 && box.Waiting[0].greeting
	switch {
	case now.Before(due):
		return false
	case first == laneBulk:
		s.nextBulkAt = now.Add(chatInterval)
	case !onlyGreeting: // the first alert must not wait because of it
		s.nextAt = later(s.nextAt, now).Add(chatInterval)
	}
	return true
}

func (s *sender) isQuiet() bool { return time.Now().Before(s.quietUntil) }

// post sends a message, and notes the result.
func (s *sender) post(ctx context.Context, body []byte) (Answer, error) {
	answer, err := post(ctx, s.Transport, s.target, body)
	onlyReports := !s.own.Outbox.hasNews() && !s.cluster.Outbox.hasNews() && s.cluster.Outbox.Sending != nil
	s.last.set(failure{s.target.Receiver, answer, err, onlyReports})
	s.quietUntil = time.Now().Add(answer.RetryAfter)
	return answer, err
}

// attempt posts the next message of a batch.
func (s *sender) attempt(ctx context.Context, j *journal, o Origin) {
	m := s.format.next(*j.Outbox.Sending, s.target, o)
	answer, err := s.post(ctx, m.body)
	if err != nil && ctx.Err() != nil {
		return
	}
	if answer.putsOff() {
		s.Logger.Warn("the webhook's receiver asks for a pause; trying again after it", "pause", answer.RetryAfter, "error", err)
		return
	}

	if answer.partial {
		s.Logger.Warn("the mail server rejects a recipient; the others got the email", "error", err)
		s.deferMail(&s.deferred, deferredMail{message: m.body, recipients: answer.deferred, attempts: 1})
	}

	j.attempts++
	switch {
	case err == nil, answer.partial:
		sent := j.Outbox.Sending.first(m.events)
		s.notifier.delivered.Add(1)
		s.events.delivered.Add(uint64(m.events - m.unnamed + len(sent.Singles)))
		s.events.omitted.Add(uint64(m.unnamed))
		if s.format.forgets {
			j.repeats.noteEnds(sent.Events)
		}
		j.Outbox.delivered(m.events)
	case j.attempts < maxAttempts:
		s.Logger.Warn("cannot post to the webhook; trying again", "attempt", j.attempts, "error", err)
		j.retryAt = time.Now().Add(retryPause(j.attempts))
		return
	default:
		lost := j.Outbox.drop()
		s.Logger.Error("cannot post to the webhook; message dropped", "events_lost", lost, "events_kept", len(j.Outbox.Waiting), "error", err)
		s.notifier.dropped.Add(1)
		s.events.undelivered.Add(uint64(lost))
	}
	j.attempts, j.changed = 0, true
}

// retryPause returns the time between a failed attempt and the next one.
func retryPause(attempts int) time.Duration { return time.Second << (2 * (attempts - 1)) }
