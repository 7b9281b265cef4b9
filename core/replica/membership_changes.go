package replica

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/config/facts"
	"github.com/ticketing-io/ticketing/core/link"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

// changeTimeout limits how long raft may take to accept a membership change.
const changeTimeout = 5 * time.Second

// MemberState is the state of a member as this node sees it.
type MemberState struct {
	Member
	Voter    bool
	Leader   bool
	Health   Health
	For      time.Duration // since Health last changed; 0 if unknown
	Why      string        // why the member is not healthy
	Draining bool          // also if Health is something worse
	Applied  uint64        // log index, from its last status
	Lag      uint64        // entries behind this node
	Supports uint32        // feature level

	SaysRemoved bool   // it rejects this node as a removed one
	Starting    bool   // it says that it is opening its data directory
	Empty       bool   // it says that it has no data, or has exited for that reason
	Needed      string // why the other voters would lack a connected majority without it, although enough of them run

	Namespaces    string       // from its last status
	Displacement  Displacement // from its last status
	ReloadFailed  bool         // from its last status
	Facts         *facts.Facts // from its last status; nil if it has sent none
	LimitsReached string       // from its status, while it answers
	LostGrants    *LostGrants  // from its last status; may be nil
	Undone        *Undone      // from its last status; may be nil
}

// leading returns the current raft instance if this node serves, and otherwise ErrNotLeader.
func (r *Replica) leading() (*raftInstance, error) {
	ri, err := r.current()
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrNotLeader, err)
	}
	if !r.serving.Load() {
		return nil, ErrNotLeader
	}
	return ri, nil
}

// Members returns the members as this node sees them, ordered by ID. Before the first start
// of the cluster, these are the configured ones.
func (r *Replica) Members() []MemberState {
	self := r.Status()
	var list []MemberState
	if ri, err := r.current(); err == nil {
		reach := ri.reach()
		for _, s := range ri.servers() {
			st := r.memberState(r.member(string(s.ID)), &self)
			st.Raft, st.Voter = string(s.Address), s.Suffrage == raft.Voter
			st.Needed = reach.whyNeeded(st.ID)
			list = append(list, st)
		}
	}
	if len(list) == 0 {
		for _, m := range r.opts.Members {
			st := r.memberState(m, &self)
			st.Voter = true
			list = append(list, st)
		}
	}
	return sortedBy(list, func(m MemberState) string { return m.ID })
}

func (r *Replica) memberState(m Member, self *Status) MemberState {
	st := MemberState{Member: m, Leader: m.ID == self.Leader.ID, Health: HealthUnknown}
	if m.ID == r.opts.NodeID {
		st.Health, st.Why, st.Applied, st.Supports = healthOf(answer{status: *self}, 0), self.Reason, self.Applied, self.Supports
		st.Starting, st.Empty = self.Starting, self.Storage == Empty || self.Emptied
		st.Displacement = self.Displacement
		return st
	}
	r.mu.Lock()
	s, known := r.peers[m.ID]
	r.mu.Unlock()
	if !known {
		return st
	}
	st.Health, st.For, st.Applied, st.Supports = s.health, time.Since(s.since), s.status.Applied, s.status.Supports
	st.Namespaces, st.ReloadFailed = s.status.Namespaces, s.status.ReloadFailed
	st.Facts, st.LostGrants = s.status.Facts, s.status.LostGrants
	st.Undone = s.status.Undone
	if s.err == nil {
		st.LimitsReached = s.status.LimitsReached
		st.Starting, st.Empty = s.status.Starting, s.status.Storage == Empty
		st.Displacement = s.status.Displacement
	}
	st.Empty = st.Empty || s.status.Emptied // such a node exits, so its last answer must count
	if st.Applied < self.Applied {
		st.Lag = self.Applied - st.Applied
	}
	st.Draining = s.err == nil && s.status.Draining
	if st.Why = s.status.Reason; s.err != nil {
		st.Why = s.err.Error()
		st.SaysRemoved = errors.Is(s.err, link.ErrRemoved)
	}
	return st
}

// AddMember adds a node as a non-voter, or changes the addresses of a member. It rejects
// the ID of a removed member. PromoteMember makes the node a voter when it has caught up.
func (r *Replica) AddMember(ctx context.Context, who Member) error {
	ri, done, err := r.beginChange(ctx)
	if err != nil {
		return err
	}
	defer done()
	if r.IsRemoved(who.ID) {
		return refuse("%q was removed from the cluster, and a removed ID cannot be used again: use a new ID", who.ID)
	}
	record := lock.Member{ID: who.ID, Client: who.Client, Admin: who.Admin}
	if err := checkMember(record); err != nil {
		return err
	}
	servers := ri.servers()
	known := hasServer(servers, who.ID)
	for _, s := range servers {
		if string(s.Address) == who.Raft && string(s.ID) != who.ID {
			return refuse("address %s already belongs to member %q", who.Raft, s.ID)
		}
	}
	if !known && len(servers) >= lock.MaxMembers {
		return refuse("the cluster already has the maximum of %d members", len(servers))
	}
	// A node may be added before it runs. If it is too old or a stranger, it then never gets a vote.
	a := r.askAll([]Member{who})[0]
	if stranger, refused := errors.AsType[*strangerError](a.err); refused {
		return refuse("%q %s: add only nodes with an empty data directory", who.ID, stranger.Relation(r.Identity()))
	}
	if errors.Is(a.err, link.ErrTooOld) {
		return refuse("cannot add %q: %v", who.ID, a.err)
	}
	if a.err == nil {
		if err := checkSupport(who.ID, a.status.Supports, r.level()); err != nil {
			return err
		}
	}
	var f raft.IndexFuture
	if known && ri.votes(who.ID) {
		f = ri.raft.AddVoter(raft.ServerID(who.ID), raft.ServerAddress(who.Raft), 0, changeTimeout)
	} else {
		f = ri.raft.AddNonvoter(raft.ServerID(who.ID), raft.ServerAddress(who.Raft), 0, changeTimeout)
	}
	if err := await(ctx, f); err != nil {
		return fmt.Errorf("add %q: %w", who.ID, err)
	}
	return r.order(ctx, lock.Command{Kind: lock.KindMember, Member: &record})
}

// checkMember rejects texts that are too long for the replicated state, and client addresses
// that don't fit into the client protocol (docs/internals/PROTOCOL.md, section 2).
func checkMember(m lock.Member) error {
	switch n := max(len(m.ID), len(m.Admin)); {
	case m.ID == "" || n > lock.MaxMemberText:
		return refuse("invalid member: it needs an ID, and its ID and addresses can have at most %d bytes", lock.MaxMemberText)
	case len(m.Client) > wire.MaxAddr || strings.ContainsAny(m.Client, " \r\n"):
		return refuse("invalid client address: it can have at most %d bytes, and no spaces or line breaks", wire.MaxAddr)
	}
	return nil
}

// beginChange waits until no other membership change is in progress. Concurrent changes
// would not see each other in their checks. The caller must call done at the end.
func (r *Replica) beginChange(ctx context.Context) (ri *raftInstance, done func(), err error) {
	if r.opts.Single {
		return nil, nil, refuse("a single server cannot have other members; to move to a cluster, save a snapshot and restore it there")
	}
	return r.lockMembers(ctx)
}

// lockMembers keeps the members as they are until the caller calls done.
func (r *Replica) lockMembers(ctx context.Context) (ri *raftInstance, done func(), err error) {
	if ri, err = r.leading(); err != nil {
		return nil, nil, err
	}
	select {
	case r.changing <- struct{}{}:
		return ri, r.endChange, nil
	case <-ctx.Done():
		return nil, nil, refuse("another membership change is in progress")
	}
}

func (r *Replica) endChange() { <-r.changing }

// votes reports whether a member is a voter.
func (ri *raftInstance) votes(id string) bool {
	for _, s := range ri.servers() {
		if string(s.ID) == id {
			return s.Suffrage == raft.Voter
		}
	}
	return false
}

// RemoveMember removes a member permanently. It rejects the removal of a voter if the
// remaining voters would have no healthy majority.
func (r *Replica) RemoveMember(ctx context.Context, id string) error {
	ri, done, err := r.beginChange(ctx)
	if err != nil {
		return err
	}
	defer done()
	servers := ri.servers()
	if !hasServer(servers, id) {
		return refuse("%q is not a member", id)
	}
	if ri.votes(id) {
		voters, healthy := 0, 0
		for _, s := range servers {
			if s.Suffrage == raft.Voter && string(s.ID) != id {
				voters++
				if r.isHealthy(string(s.ID)) {
					healthy++
				}
			}
		}
		switch {
		case voters == 0:
			return refuse("%q is the last voter and cannot be removed", id)
		case healthy < voters/2+1:
			return refuse("without %q, only %d of %d voters would be healthy, but the cluster needs %d to serve", id, healthy, voters, voters/2+1)
		}
	}
	if err := await(ctx, ri.raft.RemoveServer(raft.ServerID(id), 0, changeTimeout)); err != nil {
		return fmt.Errorf("remove %q: %w", id, err)
	}
	if id == r.opts.NodeID {
		return nil // the next leader marks it as removed (syncMembers)
	}
	return r.order(ctx, lock.Command{Kind: lock.KindMember, Member: &lock.Member{ID: id, Removed: true}})
}

// PromoteMember makes a non-voter a voter. It rejects one that isn't healthy.
func (r *Replica) PromoteMember(ctx context.Context, id string) error {
	ri, done, err := r.beginChange(ctx)
	if err != nil {
		return err
	}
	defer done()
	for _, s := range ri.servers() {
		if string(s.ID) != id {
			continue
		}
		if s.Suffrage == raft.Voter {
			return nil
		}
		if p, fresh := r.lastSeen(id); fresh {
			if err := checkSupport(id, p.status.Supports, r.level()); err != nil {
				return err
			}
		}
		if !r.isHealthy(id) || !r.knowsVoters(s) {
			return refuse("%q is unreachable or has not caught up yet: as a voter it would slow down the cluster", id)
		}
		if err := await(ctx, ri.raft.AddVoter(s.ID, s.Address, 0, changeTimeout)); err != nil {
			return fmt.Errorf("promote %q: %w", id, err)
		}
		return nil
	}
	return refuse("%q is not a member", id)
}

// knowsVoters reports whether a member has the current voters. A node without a configuration doesn't vote,
// so as a voter it could block all elections.
func (r *Replica) knowsVoters(s raft.Server) bool {
	a := r.askAll(membersOf([]raft.Server{s}))[0]
	return a.err == nil && slices.Equal(a.status.Voters, r.Status().Voters)
}

// TransferLeadership transfers the leadership to the given voter. If id is empty, it
// chooses the most up-to-date one.
func (r *Replica) TransferLeadership(ctx context.Context, id string) error {
	ri, err := r.leading()
	if err != nil {
		return err
	}
	if id == r.opts.NodeID {
		return nil
	}
	if id == "" {
		targets := ri.transferTargets()
		if len(targets) == 0 {
			return refuse("no other voter is available")
		}
		return ri.appoint(ctx, targets[0])
	}
	for _, s := range ri.servers() {
		if string(s.ID) != id {
			continue
		}
		if err := r.checkSuccessor(s); err != nil {
			return err
		}
		return ri.appoint(ctx, s)
	}
	return refuse("%q is not a member", id)
}

// checkSuccessor returns why a member must not become the leader now, or nil.
func (r *Replica) checkSuccessor(s raft.Server) error {
	id := string(s.ID)
	if s.Suffrage != raft.Voter {
		return refuse("%q is not a voter", id)
	}
	if !r.isHealthy(id) { // raft would accept no entries while it waits for the member
		return refuse("%q is unreachable or too far behind", id)
	}
	p, _ := r.lastSeen(id)
	if p.status.Draining {
		return refuse("%q is draining", id)
	}
	if p.status.Facts != nil && p.status.Facts.CatchingUp {
		return refuse("%q has not yet taken the newest credentials: try again, or read its log", id)
	}
	return nil
}

// transfer transfers the leadership to a voter, which gets extra time to start its election.
func (ri *raftInstance) transfer(ctx context.Context, to raft.Server, extra time.Duration) error {
	wasTransferring := ri.transferring.Swap(true)
	if wasTransferring {
		return raft.ErrLeadershipTransferInProgress
	}
	timeout := ri.pace.transferTimeout(ri.r.opts.Timers.Election) + extra
	err := await(ctx, ri.raft.TransferPatiently(to.ID, to.Address, timeout))
	if err != nil {
		ri.transferring.Store(false)
	}
	return err
}

// transferOrJoin is transfer, but it first waits for one that is in progress, and is content with that one's success.
func (ri *raftInstance) transferOrJoin(ctx context.Context, to raft.Server) error {
	for ; ctx.Err() == nil && ri.isRaftLeader(); pause(ctx, leaderPoll) {
		err := ri.transfer(ctx, to, 0)
		if !errors.Is(err, raft.ErrLeadershipTransferInProgress) {
			return err
		}
	}
	return ctx.Err()
}

// HandOver transfers the leadership to another voter, if this node is the leader. It
// returns when this node knows the client address of the new leader, when no voter
// can take over, or when ctx ends.
func (r *Replica) HandOver(ctx context.Context) {
	ri, err := r.leading()
	if err != nil {
		return
	}
	targets := ri.transferTargets()
	if len(targets) == 0 {
		r.log.Info("leadership not transferred: no other voter is available")
		return
	}
	for _, s := range targets {
		if err = ri.transferOrJoin(ctx, s); err == nil || ctx.Err() != nil {
			break
		}
		r.log.Info("leadership transfer failed", "member", string(s.ID), "error", err)
	}
	for err == nil && ctx.Err() == nil && ri.otherLeader().Client == "" {
		select {
		case <-time.After(leaderPoll):
		case <-ctx.Done():
		}
	}
}

// transferTargets returns the other voters that respond and aren't draining: the healthy ones that can
// lead without this node first, then those with the newest credentials, then those that haven't handed over for a slow disk,
// and then by their log. Raft's own choice considers only the log index, and may be a node that is down.
func (ri *raftInstance) transferTargets() []raft.Server {
	var list []raft.Server
	applied := func(s raft.Server) uint64 {
		p, _ := ri.r.lastSeen(string(s.ID))
		return p.status.Applied
	}
	credentials := func(s raft.Server) int {
		if !ri.r.isHealthy(string(s.ID)) { // raft would accept no entries while it waits for the member
			return 0
		}
		p, _ := ri.r.lastSeen(string(s.ID))
		return p.status.Facts.CredentialRevision().Number
	}
	speed := func(s raft.Server) int {
		p, _ := ri.r.lastSeen(string(s.ID))
		if p.status.SlowDiskHandOver {
			return 0
		}
		return 1
	}
	rest := ri.reach().without(ri.r.opts.NodeID)
	connections := func(s raft.Server) connectivity {
		if !ri.r.isHealthy(string(s.ID)) {
			return cutOff
		}
		return rest.connectivityOf(string(s.ID))
	}
	anyFresh := slices.ContainsFunc(ri.servers(), func(s raft.Server) bool {
		_, fresh := ri.r.lastSeen(string(s.ID))
		return fresh
	})
	for _, s := range ri.servers() {
		p, fresh := ri.r.lastSeen(string(s.ID))
		answers := fresh && p.err == nil && !p.status.Draining && p.health != Diverged || !anyFresh // a new leader has no fresh answers yet
		if s.Suffrage == raft.Voter && string(s.ID) != ri.r.opts.NodeID && answers {
			list = append(list, s)
		}
	}
	slices.SortStableFunc(list, func(a, b raft.Server) int {
		return cmp.Or(
			cmp.Compare(connections(b), connections(a)),
			cmp.Compare(credentials(b), credentials(a)),
			cmp.Compare(speed(b), speed(a)),
			cmp.Compare(applied(b), applied(a)),
		)
	})
	return list
}

// leaderPoll is how often HandOver checks whether the new leader is known.
const leaderPoll = 5 * time.Millisecond

// await waits for a raft operation. It returns ErrUnknown if ctx ends first or the
// operation may still take effect.
func await(ctx context.Context, f raft.Future) error {
	done := make(chan error, 1)
	go func() { done <- f.Error() }()
	select {
	case err := <-done:
		switch {
		case err == nil:
			return nil
		case errors.Is(err, raft.ErrNotLeader):
			return fmt.Errorf("%w: %w", ErrNotLeader, err)
		case notProposed(err):
			return err
		}
		return fmt.Errorf("%w: %w", ErrUnknown, err)
	case <-ctx.Done():
		return fmt.Errorf("%w: %w", ErrUnknown, ctx.Err())
	}
}

// proposeCommand works like Service.ProposeCommand. After a command that marks a node as removed, it closes that node's streams,
// because a node learns of its removal only when it connects again. It also closes them after an error, as the command may still be applied.
func (r *Replica) proposeCommand(cmd lock.Command, done func(lock.Result, error)) {
	isRemoval := cmd.Kind == lock.KindMember && cmd.Member.Removed
	r.service.ProposeCommand(cmd, func(result lock.Result, err error) {
		if isRemoval && r.opts.Link != nil {
			r.opts.Link.Drop(cmd.Member.ID)
		}
		done(result, err)
	})
}

// order commits a command through the service and waits for the result.
func (r *Replica) order(ctx context.Context, cmd lock.Command) error {
	type outcome struct {
		result lock.Result
		err    error
	}
	done := make(chan outcome, 1)
	r.proposeCommand(cmd, func(res lock.Result, err error) { done <- outcome{res, err} })
	select {
	case o := <-done:
		switch {
		case o.err != nil:
			return fmt.Errorf("%w: %w", ErrUnknown, o.err)
		case o.result.Status != lock.Done:
			return refuse("the cluster rejected the change")
		}
		return nil
	case <-ctx.Done():
		return fmt.Errorf("%w: %w", ErrUnknown, ctx.Err())
	}
}
