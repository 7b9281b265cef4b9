// Package catchup lets a node that has missed a configuration change copy the current tokens and users from another node, so that
// it doesn't accept revoked tokens. The node makes clients wait while it catches up. The package also detects when the nodes
// disagree for a long time. Start reading at Run. ../nodeconfig/DESIGN.md has the rules.
package catchup

import (
	"context"
	"log/slog"
	"net/url"
	"slices"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/core/config/revision"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/internal/base/wakeup"
)

const (
	// roundPause is the time between two rounds of requests, and minPause the time if a client waits for the next one.
	roundPause = 2 * time.Second
	minPause   = 100 * time.Millisecond
	// roundTimeout limits a round. After a majority has answered, the others have at most lateTimeout.
	roundTimeout = 2 * time.Second
	lateTimeout  = 500 * time.Millisecond
	// handOverPause is the time between two attempts to give up the leadership. A failed one stops all grants briefly.
	handOverPause = 30 * time.Second
	// handOverTimeout has room for two elections.
	handOverTimeout = 3 * time.Second
)

// Files is the part of nodeconfig.Manager that a CatchUp uses.
type Files interface {
	Wants() (has revision.Revision, ok bool)
	Offer(after revision.Revision) *revision.Credentials
	Take(ctx context.Context, from string, c *revision.Credentials) error
}

// Node is the part of node.Node that a CatchUp uses.
type Node interface {
	Members() []replica.MemberState
	RemovedMembers() []string
	AskCredentials(ctx context.Context, m replica.Member, query url.Values, into any) error
	TransferLeadership(ctx context.Context, id string) error
}

// Config configures a CatchUp.
type Config struct {
	Self  string // the node's ID
	Files Files
	// Changed is called when the result of CatchingUp has changed.
	Changed func()
	Logger  *slog.Logger
}

// CatchUp keeps the credentials of one node up to date. It implements node.Credentials.
type CatchUp struct {
	Config
	hurry chan struct{} // has an element if a client waits for the next round

	// Only Run uses these.
	pending    *offer // the newest credentials that the node knows of, until it has them
	handedOver time.Time

	mu          sync.Mutex
	node        Node            // nil before Run
	delay       context.Context // ends when clients need not wait, at the latest maxDelay after it began
	endDelay    context.CancelFunc
	nextRound   chan struct{} // closed when a round that has not begun yet has ended
	catchingUp  bool
	disagreeing []string
	since       time.Time // of the disagreement
}

// offer is the credentials of another member.
type offer struct {
	from        string
	credentials *revision.Credentials
}

// answer is what a member sends in each round.
type answer struct {
	// Removed lets a node that has missed the removal of a member distrust that one.
	Removed []string `json:"removed,omitempty"`
	// Credentials is nil unless they follow those of the node that asks, and that node is a member.
	Credentials *revision.Credentials `json:"credentials,omitempty"`
}

// New returns a CatchUp. If the node takes credentials, clients wait from now on for the first round of Run.
func New(c Config) *CatchUp {
	u := &CatchUp{Config: c, hurry: make(chan struct{}, 1), nextRound: make(chan struct{})}
	u.delay, u.endDelay = context.WithTimeout(context.Background(), maxDelay)
	if _, wants := c.Files.Wants(); !wants {
		u.endDelay()
	}
	return u
}

// Run asks the other members for newer credentials, at once and then regularly, until the context ends.
func (u *CatchUp) Run(ctx context.Context, n Node) {
	u.mu.Lock()
	u.node = n
	u.mu.Unlock()

	for ctx.Err() == nil {
		ended := u.beginRound()
		u.round(ctx)
		close(ended)
		u.yield(ctx)
		u.compare()
		u.pause(ctx)
	}
	u.setCatchingUp(false)
	close(u.nextRound)
}

// round takes the newest credentials that a member offers. After a failure, later rounds try them again.
func (u *CatchUp) round(ctx context.Context) {
	has, wants := u.Files.Wants()
	if !wants {
		u.pending = nil
		u.setCatchingUp(false)
		return
	}

	earlier := u.pending
	u.pending = u.newest(ctx, has)
	if u.pending == nil {
		u.setCatchingUp(false)
		return
	}

	u.setCatchingUp(true)
	err := u.Files.Take(ctx, u.pending.from, u.pending.credentials)
	switch {
	case err == nil:
		u.pending = nil
		u.setCatchingUp(false)
	case u.pending != earlier && ctx.Err() == nil:
		u.Logger.Error("cannot take newer credentials from another node; this node may accept revoked ones",
			"member", u.pending.from, "revision", u.pending.credentials.Revision.String(), "error", err)
	}
}

// newest returns the offer of a current member that follows a revision, and that no other offer follows. It may be nil.
func (u *CatchUp) newest(ctx context.Context, has revision.Revision) (best *offer) {
	var offers []*offer
	after := has
	if u.pending != nil && revision.Follows(u.pending.credentials.Revision, has) {
		offers = append(offers, u.pending)
		after = u.pending.credentials.Revision // so that they aren't sent again
	}
	received, removed := u.askAll(ctx, after)
	removed = append(removed, u.node.RemovedMembers()...)

	for _, o := range append(offers, received...) {
		if !slices.Contains(removed, o.from) && revision.Follows(o.credentials.Revision, has) {
			best, has = o, o.credentials.Revision
		}
	}
	return best
}

// askAll returns what the other members offer after a revision, and the nodes that any of them knows to be removed.
func (u *CatchUp) askAll(ctx context.Context, after revision.Revision) (offers []*offer, removed []string) {
	ctx, cancel := context.WithTimeout(ctx, roundTimeout)
	defer cancel()
	type result struct {
		answer
		from string
		err  error
	}

	members := u.node.Members()
	others := slices.DeleteFunc(slices.Clone(members), func(m replica.MemberState) bool { return m.ID == u.Self })
	results := make(chan result, len(others))
	query := url.Values{"cluster": {after.Cluster}, "after": {after.ID}}
	for _, m := range others {
		go func() {
			r := result{from: m.ID}
			r.err = u.node.AskCredentials(ctx, m.Member, query, &r.answer)
			results <- r
		}()
	}

	missing := len(members) / 2 // with this node, these answers are a majority
	for range others {
		r := <-results
		if r.err != nil {
			continue // the replica reports unreachable members
		}
		removed = append(removed, r.Removed...)
		if r.Credentials != nil {
			offers = append(offers, &offer{r.from, r.Credentials})
		}
		missing--
		if missing == 0 {
			time.AfterFunc(lateTimeout, cancel)
		}
	}
	return offers, removed
}

// Offer returns the answer for another node.
func (u *CatchUp) Offer(peer string, query url.Values) any {
	u.mu.Lock()
	n := u.node
	u.mu.Unlock()
	if n == nil {
		return answer{}
	}

	a := answer{Removed: n.RemovedMembers()}
	isListed := slices.ContainsFunc(n.Members(), func(m replica.MemberState) bool { return m.ID == peer })
	if isListed && !slices.Contains(a.Removed, peer) {
		a.Credentials = u.Files.Offer(revision.Revision{Cluster: query.Get("cluster"), ID: query.Get("after")})
	}
	return a
}

// yield transfers the leadership if this node can't take credentials that a healthy voter has. It never stops leading
// without a successor.
func (u *CatchUp) yield(ctx context.Context) {
	if u.pending == nil || time.Since(u.handedOver) < handOverPause {
		return
	}
	members := u.node.Members()
	leads := slices.ContainsFunc(members, func(m replica.MemberState) bool { return m.ID == u.Self && m.Leader })
	i := slices.IndexFunc(members, func(m replica.MemberState) bool {
		return m.Voter && m.Health == replica.Healthy && m.Facts.CredentialRevision().ID == u.pending.credentials.Revision.ID
	})
	if !leads || i < 0 {
		return
	}

	u.handedOver = time.Now()
	ctx, cancel := context.WithTimeout(ctx, handOverTimeout)
	defer cancel()
	u.Logger.Info("transferring the leadership to a node with newer credentials", "member", members[i].ID)
	if err := u.node.TransferLeadership(ctx, members[i].ID); err != nil {
		u.Logger.Info("leadership transfer failed", "member", members[i].ID, "error", err)
	}
}

// pause waits for the next round. Clients with wrong tokens can shorten it only to minPause. It is never longer than
// roundPause: how soon a node rejects a revoked credential rests on that.
func (u *CatchUp) pause(ctx context.Context) {
	earliest := time.Now().Add(minPause)
	select {
	case <-time.After(wakeup.Until(roundPause)):
	case <-u.hurry:
	case <-ctx.Done():
	}
	select {
	case <-time.After(time.Until(earliest)):
	case <-ctx.Done():
	}
}
