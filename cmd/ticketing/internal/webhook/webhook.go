// Package webhook posts failed jobs and changes of health to a URL.
//
// One goroutine compares the state with what it has reported, so no lock waits for a receiver. Nothing is
// stored or replicated: a new leader reports all that is wrong in one message, and may so repeat an event.
package webhook

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"github.com/ticketing-io/ticketing/admin/api"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/node"
)

const (
	pollInterval = time.Second
	postTimeout  = 5 * time.Second
	// maxAttempts is how often a message is sent. The pauses grow from 1 s to 256 s.
	maxAttempts = 6
	// resyncPause follows a dropped message. Then the sender reports all that is wrong, like a new leader.
	resyncPause = time.Hour
	// messageInterval is the time between two messages. Those about health may be early by healthLead in total.
	messageInterval = 30 * time.Second
	healthLead      = 4 * messageInterval
)

// Config configures Run.
type Config struct {
	URL       func() string // a secret; "" turns the webhook off
	Source    string        // names this server in messages
	State     func() node.State
	Health    func() api.Health
	Jobs      func() []*lock.Job
	Transport http.RoundTripper // nil for the default
	Counts    *Counts
	Logger    *slog.Logger
}

// Counts are the numbers of messages since the start.
type Counts struct {
	Delivered, Dropped atomic.Uint64
	last               atomic.Pointer[error]
}

// LastError returns the error of this leader's last post to the current URL. It doesn't contain the URL.
func (c *Counts) LastError() error {
	if err := c.last.Load(); err != nil {
		return *err
	}
	return nil
}

// sender delivers the messages of one leadership to one URL.
type sender struct {
	Config
	url      string
	changes  changes
	next     message  // collects events
	current  *message // is being delivered
	attempts int
	retryAt  time.Time
	nextAt   time.Time
	resyncAt time.Time // zero unless a message was dropped
}

// Run posts until the context ends.
func Run(ctx context.Context, c Config) {
	tick := time.NewTicker(pollInterval)
	defer tick.Stop()
	var s *sender
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		to, st := c.URL(), c.State()
		leads := st.Outage() == nil
		// A leader without a successor continues, because no other node would report the outage.
		if s != nil && (to != s.url || !leads && st.Leader.ID != "" && st.Leader.ID != st.ID) {
			s = nil
			c.Counts.last.Store(nil)
		}
		if s == nil && leads && to != "" {
			s = &sender{Config: c, url: to}
		}
		if s != nil {
			s.step(ctx, leads, time.Now())
		}
	}
}

func (s *sender) step(ctx context.Context, leads bool, now time.Time) {
	if !s.resyncAt.IsZero() && now.After(s.resyncAt) {
		s.changes, s.resyncAt = changes{}, time.Time{}
	}
	s.changes.ofHealth(&s.next, s.Health(), leads, now)
	if leads {
		s.changes.ofJobs(&s.next, s.Jobs(), now)
	}
	due := s.nextAt
	if s.next.healthEvents > 0 {
		due = due.Add(-healthLead)
	}
	if s.current == nil && len(s.next.Events) > 0 && !now.Before(due) {
		s.current, s.next, s.attempts = new(s.next), message{}, 0
		s.current.seal(s.Source)
		s.nextAt = now.Add(max(0, s.nextAt.Sub(now)) + messageInterval)
	}
	if s.current != nil && !now.Before(s.retryAt) {
		s.attempt(ctx)
	}
}

func (s *sender) attempt(ctx context.Context) {
	err := s.post(ctx)
	s.Counts.last.Store(&err)
	switch s.attempts++; {
	case err == nil:
		s.Counts.Delivered.Add(1)
		s.current = nil
	case ctx.Err() != nil:
	case s.attempts < maxAttempts:
		s.Logger.Warn("cannot post to the webhook; trying again", "attempt", s.attempts, "error", err)
		s.retryAt = time.Now().Add(time.Second << (2 * (s.attempts - 1)))
	default:
		s.Logger.Error("cannot post to the webhook; message dropped", "events", len(s.current.Events), "error", err)
		s.Counts.Dropped.Add(1)
		s.resyncAt = time.Now().Add(resyncPause)
		s.next.Undelivered += s.current.Undelivered + s.current.Omitted + len(s.current.Events)
		s.current = nil
	}
}

// post sends the current message. Its error doesn't contain the URL.
func (s *sender) post(ctx context.Context) error {
	body, err := json.Marshal(s.current)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, postTimeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, s.url, bytes.NewReader(body))
	if err != nil {
		return errors.New("invalid URL")
	}
	req.Header.Set("Content-Type", "application/json")
	req.Close = true
	// Following a redirect could turn the POST into a GET that succeeds.
	client := http.Client{Transport: s.Transport, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	res, err := client.Do(req)
	if e, ok := errors.AsType[*url.Error](err); ok {
		err = errors.New(strings.ReplaceAll(e.Err.Error(), req.URL.Hostname(), "HOST")) // some services have the secret there
	}
	if err != nil {
		return err
	}
	defer res.Body.Close()
	if res.StatusCode/100 != 2 {
		return fmt.Errorf("HTTP status %d", res.StatusCode)
	}
	return nil
}
