package client

import (
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/clientlib/follow"
)

// Package follow decides which cluster the broker uses. This file tells it what the sessions announce, and applies
// its decision.
//
// Invariant: the serving session belongs to the decision's target, and no acquire waits on a session of another
// identity than the followed one. So no grant of such an identity becomes a ticket.

const (
	// askInterval is how often sessions are asked for their state while they announce different identities. A frozen
	// node would otherwise count for as long as its connection stays open.
	askInterval = time.Second
	// identityProbeKey is the key of the probe that reveals a leader which is too old.
	identityProbeKey = "ticketing"
)

// announces reports whether the identity of s serves by the word of its node. Callers hold b.mu, as for all
// functions below.
func (s *session) announces() bool {
	return s.announced && (s.state == sessionServing || s.state == sessionStandby)
}

// noteIdentity records what an S announces, and returns whether the identity of s has changed. A node without a leader
// announces nothing, and its session keeps the identity that it had.
func (s *session) noteIdentity(x *wire.Fields) (changed bool) {
	id := follow.Identity{Origin: x.Origin, Life: x.Life, Generation: x.Generation}
	s.announced, s.owesState = x.Serving || !id.IsNone(), false
	changed = s.announced && id != s.identity
	if changed {
		s.identity = id
	}
	return changed
}

// sightings returns what serves.
func (b *Broker) sightings() (seen []follow.Sighting) {
	for s := range b.sessions {
		// A session may retire before its first S. The acquires that it took meanwhile must still get their answers.
		isFirstWord := s.state == sessionRetiring && s.announced && b.takesAnyIdentity()
		if s.announces() || isFirstWord {
			seen = append(seen, follow.Sighting{Identity: s.identity, Addr: s.node.addr, Listed: s.node.configured, Age: s.age, AgeAt: s.ageAt})
		}
	}
	return seen
}

// review decides anew after a session has changed, or a time limit of the last decision has passed.
func (b *Broker) review(now time.Duration) {
	complete := b.advanceRound(now)
	before, followed := b.decision, b.following.Followed()
	decision, news := b.following.Decide(b.sightings(), len(b.addrs), complete, now)
	b.decision = decision

	if b.following.Followed() != followed {
		b.term++
	}
	b.logDecision(before, followed, news, now)
	b.dropUnfollowed(now)
	b.noteLeader()
	b.sweepBy(b.nextReview())
	if decision == before {
		return
	}

	if decision.Mixed {
		b.sweepBy(now) // for askAgain
	}
	if decision.Best.Identity != before.Best.Identity && decision.Best.Identity != followed {
		b.endBackoffs() // the other addresses may have changed too
	}
	b.admitHeldBack(now)
	b.useOtherRoute(now)
	b.recallBlocked(now)
	b.unpark(now)
	b.failParked(now)
	b.signal()
}

// nextReview returns when the decision changes without news from a node, or never.
func (b *Broker) nextReview() time.Duration {
	switch {
	case b.decision.Block == follow.Waiting, b.awaitsEndOfConflict():
		return b.decision.Until
	case b.decision.Block == follow.Asking && b.round.endsAt > 0:
		return b.round.endsAt
	}
	return never
}

// awaitsEndOfConflict reports whether two clusters have served for so short a time that calls wait instead of failing.
func (b *Broker) awaitsEndOfConflict() bool {
	return b.decision.Block == follow.Conflict && !b.decision.Lasting
}

// takesAnyIdentity reports whether there is one address and nothing to compare. The first request then needn't wait.
func (b *Broker) takesAnyIdentity() bool {
	return len(b.addrs) == 1 && b.following.Followed().IsNone()
}

// admits reports whether s may serve if it leads.
func (b *Broker) admits(s *session) bool {
	if !s.extended {
		return b.takesAnyIdentity()
	}
	return b.decision.HasTarget && s.identity == b.decision.Target
}

// follows reports whether s belongs to the followed identity.
func (b *Broker) follows(s *session) bool { return s.identity == b.following.Followed() }

// isForeign reports whether s is known to belong to another identity than the followed one.
func (b *Broker) isForeign(s *session) bool { return s.extended && !b.follows(s) }

// needsFollowed reports whether only the followed identity may answer c. A watch names its token, like a renewal.
func (c *call) needsFollowed() bool { return c.byOwner() && c.token == 0 }

// sessionFor returns the session that takes c now, or nil.
func (b *Broker) sessionFor(c *call) *session {
	if b.decision.Block != follow.Clear && c.needsFollowed() {
		return nil
	}
	return b.serving
}

// ready reports whether a session takes all requests.
func (b *Broker) ready() bool { return b.serving != nil && b.decision.Block == follow.Clear }

// dropUnfollowed ends the sessions that have requests which their identity must not answer. They are not retired,
// because they could then still grant.
func (b *Broker) dropUnfollowed(now time.Duration) {
	for s := range b.sessions {
		hasRequests := s.state == sessionServing || s.state == sessionRetiring
		if !hasRequests || !b.isForeign(s) {
			continue
		}
		mayGrant := false
		s.sentAcquires.each(func(c *call) { mayGrant = mayGrant || c.needsFollowed() })
		if mayGrant || !b.admits(s) {
			b.end(s, errOtherIdentity, now)
		}
	}
}

// recallBlocked parks the unsent calls that the serving session may no longer take.
func (b *Broker) recallBlocked(now time.Duration) {
	if b.serving == nil {
		return
	}
	b.serving.acquires.each(func(c *call) {
		if b.sessionFor(c) == nil {
			b.unlink(c)
			b.dispatch(c, now)
		}
	})
}

// askIdentity makes sure that s, which leads, gets identified or ends. A server that is too old ignores the hello.
func (s *session) askIdentity() {
	if !s.extended && s.probe.key == "" {
		s.probe.key, s.probe.pause = identityProbeKey, longestProbePause
		s.wakeWriter()
	}
}

// askAgain repeats the hello on s while the nodes disagree. It returns since when s owes the answer, or never.
func (b *Broker) askAgain(s *session, now time.Duration) (owed time.Duration) {
	if b.decision.Mixed && s.announces() && !s.owesState {
		if now >= s.askedAt+askInterval {
			s.askedAt, s.owesState, s.helloDue = now, true, true
			s.wakeWriter()
		}
		b.sweepBy(s.askedAt + askInterval)
	}
	if s.owesState {
		return s.askedAt
	}
	return never
}

// objection returns why the decision blocks acquires although a node serves, and its mark. The mark is nil if it doesn't.
func (b *Broker) objection(now time.Duration) (text string, mark error) {
	switch d := b.decision; d.Block {
	case follow.Conflict:
		return fmt.Sprintf("%s and %s belong to different clusters (%s and %s); list only the nodes of one cluster",
			d.Best.Addr, d.Rival.Addr, d.Best.Identity, d.Rival.Identity), follow.ErrMixedList
	case follow.Waiting:
		left := time.Duration(seconds(d.Until-now)) * time.Second
		return fmt.Sprintf("%s; locks of the old one may still be held, so this client waits until only the new one has served for another %s",
			describeChange(d.Best, b.following.Followed()), left), follow.ErrWaiting
	}
	return "", nil
}

// describeChange says how what a node announces differs from the identity that the client has followed.
func describeChange(node follow.Sighting, followed follow.Identity) string {
	what := "belongs to another cluster, or has lost its data"
	switch id := node.Identity; {
	case id.IsNone():
		what = "no longer has an identity, so it is another server or has lost its data"
	case id.MovedFrom(followed):
		what = "belongs to the same cluster, which has moved to new addresses"
	case id.Origin == followed.Origin && id.Generation > followed.Generation:
		what = "was restored or recovered"
	case id.Origin == followed.Origin:
		what = "has an older or another copy of the cluster's data"
	}
	return fmt.Sprintf("%s %s (identity %s, before %s)", node.Addr, what, node.Identity, followed)
}

// logDecision reports what has changed since the decision before, when the broker followed followed.
func (b *Broker) logDecision(before follow.Decision, followed follow.Identity, news follow.News, now time.Duration) {
	d := b.decision
	report := func(text, node, detail string) {
		b.note(note{Event: Event{Kind: EventIdentity, Node: node, Err: identityChange(detail)}, text: text, level: slog.LevelWarn})
	}
	objection, _ := b.objection(now)

	switch news {
	case follow.Restored:
		seen := b.sightings()
		node := seen[slices.IndexFunc(seen, func(o follow.Sighting) bool { return o.Identity == b.following.Followed() })]
		detail := describeChange(node, followed) + "; this client uses it from now on"
		if node.Identity.MovedFrom(followed) {
			report("following a moved cluster", node.Addr, detail)
		} else {
			report("following a restored cluster", node.Addr, detail)
		}
	case follow.Sighted:
		report("waiting before following another cluster", d.Best.Addr, objection)
	case follow.Switched:
		report("following another cluster", d.Best.Addr,
			fmt.Sprintf("%s; only the new one has served for %s, so this client uses it from now on", describeChange(d.Best, followed), follow.Delay))
	}

	// A client that follows nothing holds nothing, and its first call fails with this text.
	becameLasting := d.Lasting && !before.Lasting
	if becameLasting && !followed.IsNone() {
		report("the addresses name two clusters", d.Best.Addr, objection)
	}
}

// identityChange is the Err of an EventIdentity.
type identityChange string

func (e identityChange) Error() string { return string(e) }
