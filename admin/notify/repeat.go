package notify

import (
	"context"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/replica"
)

// Alertmanager keeps its alerts only in memory, but remembers on disk what it has notified. So it needs the open
// problems again and again, and also the recent ends. If it missed an end, it would take the job's next problem for the
// old one, and stay silent.

const (
	// repeatInterval is how often a receiver that forgets problems gets them again.
	repeatInterval = time.Minute
	// endRepeatTime is how long the end of a problem is repeated. It outlasts the default group_interval of five
	// minutes and a reboot. Prometheus uses the same time.
	endRepeatTime = 15 * time.Minute
)

// repeats is what a journal has yet to repeat. It isn't stored.
type repeats struct {
	at    time.Time      // of the next round
	due   []string       // the subjects that this round has yet to post
	ended map[string]end // by subject; it grows only while the receiver accepts messages
}

// end is a closing event that the receiver has accepted.
type end struct {
	event
	deliveredAt time.Time
}

// noteEnds remembers the closing events among those that the receiver has just accepted.
func (r *repeats) noteEnds(delivered []event) {
	for _, e := range delivered {
		if e.Phase == closes {
			r.ended[e.Subject.String()] = end{e, time.Now()}
		}
	}
}

// forgetOldEnds forgets the ends that the receiver has just accepted for the last time. An end outlasts endRepeatTime
// while the receiver is down, because it may lose that end, and only a request can show that it works again.
func (r *repeats) forgetOldEnds(repeated []event) {
	for _, e := range repeated {
		id := e.Subject.String()
		if time.Since(r.ended[id].deliveredAt)+repeatInterval > endRepeatTime {
			delete(r.ended, id)
		}
	}
}

// startRound lists the problems to repeat. It leaves out those that have just been posted.
func (j *journal) startRound(now time.Time) {
	r := &j.repeats
	r.at = now.Add(repeatInterval)
	for id, p := range j.Open {
		delete(r.ended, id)
		if now.Sub(p.Last.Time) >= repeatInterval/2 {
			r.due = append(r.due, id)
		}
	}
	for id, e := range r.ended {
		if now.Sub(e.deliveredAt) >= repeatInterval/2 {
			r.due = append(r.due, id)
		}
	}
}

// repeat posts problems again, a message at a time. After an error, the next round repeats them.
func (s *sender) repeat(ctx context.Context, j *journal, v *view) {
	r := &j.repeats
	if len(r.due) == 0 && !time.Now().Before(r.at) {
		j.startRound(time.Now())
	}

	var b batch
	n := min(len(r.due), s.format.batchSize)
	for _, id := range r.due[:n] {
		ended, hasEnded := r.ended[id]
		switch {
		case j.Open[id] != nil:
			b.Events = append(b.Events, j.Open[id].Last)
		case hasEnded && !s.mayBeOpenElsewhere(ended.Subject, v):
			b.Events = append(b.Events, ended.event)
		}
	}
	r.due = r.due[n:]
	if len(b.Events) == 0 {
		return
	}

	_, err := s.post(ctx, s.format.next(b, s.target, v.Origin).body)
	switch {
	case err == nil:
		r.forgetOldEnds(b.Events)
	case ctx.Err() == nil:
		s.Logger.Warn("cannot post to the webhook; the open problems are repeated in a minute", "error", err)
		r.due = nil
	}
}

// mayBeOpenElsewhere reports whether the other journal or another node may have reopened a problem. All of them share
// one alert for outages, which a repeated end would close.
func (s *sender) mayBeOpenElsewhere(problem subject, v *view) bool {
	if problem != clusterOutage {
		return false
	}
	id := problem.String()
	isCutOff := func(m replica.MemberState) bool { return m.Health == replica.Unreachable }
	hasLeader := v.leads || v.follows()
	return s.own.Open[id] != nil || s.cluster.Open[id] != nil || !hasLeader || slices.ContainsFunc(v.members, isCutOff)
}
