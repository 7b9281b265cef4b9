package runreport

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// replacedAfter is how long only another cluster must serve before the results of the former one are dropped. Meanwhile, an
// admin can restore a backup on a server that has started empty.
const replacedAfter = time.Hour

var errOtherCluster = errors.New("another cluster serves at its address, or the server has lost its data")

// trouble is why a sender has last failed.
type trouble struct {
	Text  string `json:"text"`
	Final bool   `json:"final,omitempty"` // only an admin can end it
}

// sender delivers the stored results of one destination.
type sender struct {
	Order
	store      *store
	known      cluster
	knownSince moment // since when this sender has seen no other origin; zero before its first line
	trouble    trouble
}

// Send delivers the results of an order, oldest first. It returns when none is left, when another sender has taken over, or
// when ctx ends. It pauses before its first attempt, because the run has just made one.
func Send(ctx context.Context, o Order) error {
	return o.withSender(func(s *sender) error { return s.run(ctx, 1) })
}

// SendOnce is Send with one attempt and no pause, for a sender that must end.
func SendOnce(ctx context.Context, o Order) error {
	return o.withSender(func(s *sender) error {
		unlock, err := s.store.lock(s.destination)
		if err != nil {
			return err
		}
		defer unlock()
		return s.attempt(ctx)
	})
}

func (o Order) withSender(use func(*sender) error) error {
	store, err := openStore(o.dir)
	if err != nil {
		return err
	}
	defer store.close()
	if o.unsynced != "" {
		store.sync(o.unsynced)
	}

	s := &sender{Order: o, store: store}
	store.recall(s.fileOf(kindCluster), &s.known)
	return use(s)
}

func (s *sender) fileOf(kind string) entry { return entry(s.destination + kind) }

// run delivers until no result is left. failures is the number of attempts that have just failed.
//
// Invariant: a run stores its result before it starts a sender, and a sender looks for results after it has unlocked. So a
// new sender that finds the lock taken can exit: the holder will see the result.
func (s *sender) run(ctx context.Context, failures int) error {
	for {
		unlock, err := s.store.lock(s.destination)
		if errors.Is(err, errLocked) {
			return nil
		}
		if err != nil {
			return err
		}
		s.deliverAll(ctx, failures)
		unlock()
		if ctx.Err() != nil || len(s.waiting()) == 0 {
			return ctx.Err()
		}
	}
}

func (s *sender) deliverAll(ctx context.Context, failures int) {
	for len(s.waiting()) > 0 && ctx.Err() == nil {
		if failures > 0 {
			sleep(ctx, s.pauseAfter(failures))
		}
		failures++
		err := s.attempt(ctx)
		if err == nil {
			failures = 0
		}
	}
}

// waiting returns the results from the oldest one on that this program can send.
func (s *sender) waiting() []entry {
	all := s.store.results(s.destination)
	first := slices.IndexFunc(all, func(e entry) bool {
		r, _ := s.store.loadFresh(e, s.clock.now())
		return r != nil
	})
	if first < 0 {
		return nil
	}
	return all[first:]
}

// attempt sends the waiting results over one line, and tells later runs why it has failed.
func (s *sender) attempt(ctx context.Context) error {
	err := s.sendWaiting(ctx)
	switch {
	case err == nil:
		s.trouble = trouble{}
		s.store.remove(s.fileOf(kindTrouble))
	case ctx.Err() == nil && err.Error() != s.trouble.Text:
		s.trouble = trouble{err.Error(), isFinal(err)}
		s.store.remember(s.fileOf(kindTrouble), s.trouble)
	}
	return err
}

func (s *sender) sendWaiting(ctx context.Context) error {
	if len(s.waiting()) == 0 {
		return nil
	}
	l, err := s.connect(ctx)
	if err != nil {
		return err
	}
	defer l.close()

	var held error
	for _, e := range s.waiting() {
		err := s.send(ctx, l, e)
		switch {
		case errors.Is(err, errOtherCluster): // later results may belong to this one
			held = err
		case err != nil:
			return err
		}
	}
	return held
}

// connect reads the credentials again, because an admin may have replaced them.
func (s *sender) connect(ctx context.Context) (*line, error) {
	to, err := readServers(s.client, s.file)
	if err != nil {
		return nil, finalError{err}
	}
	s.file = to.file
	l, err := connect(ctx, to, s.known)
	if err != nil {
		return nil, err
	}

	if l.Origin != s.known.Origin || s.knownSince.Wall.IsZero() {
		s.knownSince = s.clock.now()
	}
	if l.cluster != s.known {
		s.known = l.cluster
		s.store.remember(s.fileOf(kindCluster), s.known)
	}
	return l, nil
}

// send returns nil if the result needs no further attempt of this program.
func (s *sender) send(ctx context.Context, l *line, e entry) error {
	now := s.clock.now()
	r, _ := s.store.loadFresh(e, now) // runs report a file that can't be read
	switch {
	case r == nil:
		return nil
	case !l.owns(r.origin) && now.since(s.knownSince) < replacedAfter:
		return finalError{fmt.Errorf("%w: restore its backup within an hour", errOtherCluster)}
	case !l.owns(r.origin):
		return s.store.drop(e, notRecorded(r, errOtherCluster))
	}

	sent, err := s.store.rename(e, kindSent) // first, because this process can end at any time
	if err != nil {
		return err
	}
	fields := r.fieldsAt(s.clock.now(), e == sent)
	answer, err := l.report(ctx, r.name, r.request(fields))
	switch {
	case errors.Is(err, errLockEnded):
		return s.store.drop(sent, mayNotBeRecorded(r))
	case isFinal(err):
		return s.store.drop(sent, notRecorded(r, err))
	case err != nil:
		return err
	case answer.Code == wire.CodeLate && fields.Cooldown > 0:
		return s.store.drop(sent, noCooldown(r))
	case answer.Code != "" && answer.Code != wire.CodeLate:
		return s.store.drop(sent, fmt.Sprintf("a run of %q is recorded, but completes no period: %s", r.key, answer.Message))
	}
	return s.store.root.Remove(string(sent))
}
