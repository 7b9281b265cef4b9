package replica

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/link"
)

// Storage is what a node has on disk.
//
// Other nodes start a cluster with one that is Empty or Prepared. So a node reports those only while it has seen
// that its stores are empty, and raft doesn't run. Opening a long log takes time, and the others ask meanwhile.
type Storage string

// The kinds of storage.
const (
	Empty    Storage = "empty"    // a new node: neither of the following
	Prepared Storage = "prepared" // a note that the configured members were all ready for the first start
	HasState Storage = "state"    // a log or a snapshot, or it may have one
)

const (
	// askTimeout limits one status request to another node.
	askTimeout = 2 * time.Second
	// askPause is the time between two rounds of status requests.
	askPause = time.Second
	// askReminder is how often the log says which members the first start is waiting for.
	// The first message comes after askGrace, because nodes that start together need a
	// second or two.
	askReminder = 30 * time.Second
	askGrace    = 3 * time.Second
)

const waitingToBeAdded = "waiting to be added to the cluster (ticketing members add)"

// firstStart waits until this node may start raft. That is the case when
//
//   - the node has state,
//   - or all configured members are ready for the first start of the cluster; then
//     firstStart bootstraps it,
//   - or the node is new and can be added to a running cluster.
//
// It returns ErrEmptied if the node has lost its data. DESIGN.md explains
// the steps.
func (ri *raftInstance) firstStart(log raft.LogStore, stable raft.StableStore) error {
	has, err := raft.HasExistingState(log, stable, ri.stores.Snapshots)
	if err != nil {
		return fmt.Errorf("check for existing data: %w", err)
	}
	r := ri.r
	if has && ri.bootstrapInterrupted(log) {
		// Without a configuration, this node has given no vote (MayVote). So it is safe to
		// bootstrap again.
		if err := stable.SetUint64(raftTermKey, 0); err != nil {
			return err
		}
		has = false
	}
	if has {
		if err := r.recordState(); err != nil {
			return err
		}
		r.outrankCopies()
		return r.doubtOlderData()
	}
	if r.hadState() && len(r.opts.Members) == 1 { // no node may be left that could remove it
		return ErrEmptied
	}
	if r.hadState() {
		return fmt.Errorf("%w: remove %q from the cluster, then add this node with a new ID and an empty data directory", ErrEmptied, r.opts.NodeID)
	}

	if err := r.forgetLineage(); err != nil {
		return err
	}
	r.noticeLoss()
	r.setStorage(r.storageWithoutState())
	defer r.setStorage(HasState)

	began := time.Now()
	reminded := began.Add(askGrace - askReminder)
	if len(r.opts.Members) == 0 {
		r.setWaiting(errNotCalled)
		r.log.Info(waitingToBeAdded)
	}
	for {
		var caller *Member
		if len(r.opts.Members) == 0 {
			if caller, err = ri.awaitCaller(); err != nil {
				return err
			}
		}
		answers := r.askMembers(caller)
		step, err := r.decide(answers)
		r.setWaiting(err)
		if step == stepPrepare || step == stepBootstrap {
			r.learnFromFounders(answers)
			r.learnWait(answers)
		}
		switch {
		case errors.Is(err, ErrEmptied), errors.Is(err, ErrRemoved):
			return err
		case step == stepPrepare:
			err := ri.listenForCluster()
			if errors.Is(err, errMembersChanged) {
				break
			}
			if err != nil {
				return err
			}
			if err := r.inheritDiscarded(answers); err != nil {
				return err
			}
			if err := r.prepare(); err != nil {
				return err
			}
			reminded = time.Now().Add(askGrace - askReminder) // the others may still listen
			continue
		case step == stepBootstrap:
			if err := r.storeFounding(); err != nil {
				return err
			}
			if err := ri.bootstrap(log, stable); err != nil {
				return err
			}
			return r.recordState()
		case step == stepJoin:
			if err := r.unprepare(); err != nil {
				return err
			}
			r.log.Info(waitingToBeAdded)
			return ri.outwaitDiscarded(began)
		}
		if time.Since(reminded) >= askReminder {
			reminded = time.Now()
			r.log.Warn("cluster not started yet: waiting for its members", "reason", err)
		}
		select {
		case <-time.After(askPause):
		case <-ri.stop:
			return errStopped
		}
	}
}

// emptied returns the error for a node without data that another one knows as a voter.
func (r *Replica) emptied(reporter string) error {
	return fmt.Errorf("%w: reported by %s; remove %q from the cluster, then add this node with a new ID", ErrEmptied, reporter, r.opts.NodeID)
}

// announceEmptied delays the exit of a node that has lost its data until the leader has asked for its status. Otherwise,
// the leader would only see a node that is down, and would advise starting it.
func (r *Replica) announceEmptied() {
	if r.opts.Single {
		return
	}
	select {
	case <-time.After(2 * askPause):
	case <-r.stop:
	}
}

// setWaiting sets what the first start is waiting for, for Status.
func (r *Replica) setWaiting(err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.waiting = err
}

// step is the next step of a node without state.
type step int

const (
	stepWait step = iota
	stepPrepare
	stepBootstrap
	stepJoin
)

// answer is a member's answer to a status request.
type answer struct {
	member Member
	status Status
	err    error
}

// decide returns the next step of a node without state, based on the answers of the other
// members. With stepWait, the error says what the node is waiting for.
func (r *Replica) decide(answers []answer) (step, error) {
	self, list := r.opts.NodeID, listDigest(r.opts.Members)
	listed := hasMember(r.opts.Members, self)
	prepared := r.prepared() == list
	var waiting []string
	var started int      // members of a running cluster
	var notVoter int     // those of them that don't know this node as a voter
	var countedBy string // one that does
	var asked int        // configured members
	var unprepared int
	var delayed string // why one of them waits for the grace period
	for _, a := range answers {
		isConfigured := hasMember(r.opts.Members, a.member.ID)
		if isConfigured {
			asked++
		}
		switch {
		case errors.Is(a.err, link.ErrRemoved):
			return stepWait, fmt.Errorf("%w: reported by %s", ErrRemoved, a.member.ID)
		case a.err != nil:
			waiting = append(waiting, fmt.Sprintf("%s: %v", a.member.ID, a.err))
		case a.status.Self.ID != a.member.ID:
			waiting = append(waiting, fmt.Sprintf("%s: its address %s belongs to node %s", a.member.ID, a.member.Raft, a.status.Self.ID))
		case slices.Contains(a.status.Voters, self):
			started, countedBy = started+1, a.member.ID
		case !isConfigured:
			// It counts only in quorumAnswered.
		case len(a.status.Voters) > 0:
			started, notVoter = started+1, notVoter+1
		case a.status.Storage == HasState:
			waiting = append(waiting, fmt.Sprintf("%s: still starting, or not in a cluster yet", a.member.ID))
		case listed && a.status.List != list:
			waiting = append(waiting, fmt.Sprintf("%s: its cluster.members differs from this node's", a.member.ID))
		case a.status.Delayed:
			unprepared, delayed = unprepared+1, fmt.Sprintf("%s: %s", a.member.ID, a.status.Reason)
		case a.status.Storage == Empty:
			unprepared++
		}
	}
	switch {
	case countedBy != "" && prepared:
		// The cluster has started, so all members were prepared. Don't wait for the others:
		// one may be down by now, and the cluster may need this node's vote.
		return stepBootstrap, nil
	case countedBy != "":
		return stepWait, r.emptied(countedBy)
	case 2*notVoter > asked || quorumAnswered(answers):
		// If this node had been made a voter, one member of any majority would know it.
		return stepJoin, nil
	case len(r.opts.Members) == 0:
		// The caller may know only a wildcard address of itself.
		waiting = append(waiting, "no majority has said whether this node is a voter: list today's members in cluster.members")
		return stepWait, errors.New(strings.Join(waiting, "; "))
	case len(waiting) > 0:
		return stepWait, errors.New(strings.Join(waiting, "; "))
	case !listed:
		return stepWait, errors.New("this node is not in cluster.members, so it cannot start the cluster")
	case started > 0:
		// A cluster runs without this node. Even a prepared node must not start another.
		return stepWait, errors.New("a majority of the members must report whether this node is a voter")
	case !prepared:
		return stepPrepare, nil
	case delayed != "":
		return stepWait, errors.New(delayed)
	case unprepared > 0:
		return stepWait, errors.New("the other members are not prepared yet")
	}
	return stepBootstrap, nil
}

// quorumAnswered reports whether a serving leader and a majority of its voters have answered. After a
// recovery, they can be a minority of the configured members.
func quorumAnswered(answers []answer) bool {
	return slices.ContainsFunc(answers, func(leader answer) bool {
		voters := 0
		for _, a := range answers {
			if a.err == nil && len(a.status.Voters) > 0 && slices.Contains(leader.status.Voters, a.member.ID) {
				voters++
			}
		}
		isCurrent := leader.status.Ready || leader.status.ReasonCode == ReasonAbsentMember
		return leader.status.Role == Leader && isCurrent && 2*voters > len(leader.status.Voters)
	})
}

// askMembers requests the status of the other configured members and of caller, which may be nil. The list may be
// older than the cluster, so it also asks the voters that they name.
func (r *Replica) askMembers(caller *Member) []answer {
	known := others(r.opts.Members, r.opts.NodeID)
	if caller != nil {
		known = append(known, *caller)
	}
	answers := r.askAll(known)
	for _, a := range answers {
		r.recordAnswer(a, 0)
	}

	var named []Member
	for _, a := range answers {
		for _, voter := range others(a.status.VoterAddresses, r.opts.NodeID) {
			isNew := !hasMember(known, voter.ID) && !hasMember(named, voter.ID)
			if isNew && len(named) < maxPeers {
				named = append(named, voter)
			}
		}
	}
	return append(answers, r.askAll(named)...)
}

func hasMember(members []Member, id string) bool {
	return slices.ContainsFunc(members, func(m Member) bool { return m.ID == id })
}

// askAll requests the status of all given members concurrently.
func (r *Replica) askAll(members []Member) []answer { return r.askAllWithin(r.ctx, members) }

// askAllWithin is askAll, but it gives up when ctx ends.
func (r *Replica) askAllWithin(ctx context.Context, members []Member) []answer {
	answers := make([]answer, len(members))
	var wg sync.WaitGroup
	for i, m := range members {
		wg.Go(func() {
			ctx, cancel := context.WithTimeout(ctx, askTimeout)
			defer cancel()
			p, err := r.ask(ctx, m)
			answers[i] = answer{m, p, err}
		})
	}
	wg.Wait()
	return answers
}

// prepare records durably that all members were ready for the first start.
func (r *Replica) prepare() error {
	if err := r.storeFounding(); err != nil {
		return err
	}
	rank := r.nextRank()
	r.markNewData(rank)
	err := r.updateNote(func(n *note) {
		n.Prepared, n.Directory, n.Rank = listDigest(r.opts.Members), cmp.Or(n.Directory, drawID()), rank
	})
	if err != nil {
		return err
	}
	r.setStorage(Prepared)
	r.log.Info("all members are reachable; preparing to start the cluster")
	return nil
}

// unprepare withdraws that record, because this node joins a cluster that has started without it.
func (r *Replica) unprepare() error {
	r.forgetWait()
	r.setStorage(HasState)
	r.mu.Lock()
	r.founding = Founding{}
	r.mu.Unlock()
	rank := r.nextRank()
	return r.updateNote(func(n *note) { n.Prepared, n.Founding, n.Rank = "", Founding{}, rank })
}

// storageWithoutState returns what a node reports whose stores are empty.
func (r *Replica) storageWithoutState() Storage {
	if r.prepared() == listDigest(r.opts.Members) {
		return Prepared
	}
	return Empty
}

// recordState records durably that this node has state.
func (r *Replica) recordState() error {
	return r.updateNote(func(n *note) { n.HadState, n.Directory = true, cmp.Or(n.Directory, drawID()) })
}

func (r *Replica) hadState() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.note.HadState
}

// raftTermKey is the key under which raft stores its term.
var raftTermKey = []byte("CurrentTerm")

// bootstrapInterrupted reports whether the node crashed while it bootstrapped the cluster:
// it is prepared and has a term, but neither log entries nor snapshots.
func (ri *raftInstance) bootstrapInterrupted(log raft.LogStore) bool {
	last, err := log.LastIndex()
	if err != nil || last > 0 || ri.r.prepared() == "" || ri.r.hadState() {
		return false
	}
	list, err := ri.stores.Snapshots.List()
	return err == nil && len(list) == 0
}

// updateNote applies a change to this node's note and writes it if it differs.
func (r *Replica) updateNote(change func(*note)) error {
	r.noteWrite.Lock()
	defer r.noteWrite.Unlock()
	r.mu.Lock()
	n := r.note
	r.mu.Unlock()
	n.NodeID = cmp.Or(n.NodeID, r.opts.NodeID) // only takeOver changes it
	change(&n)
	if n == r.note {
		return nil
	}
	if err := n.write(r.opts.Notes); err != nil {
		return err
	}
	r.mu.Lock()
	r.note = n
	r.age.setOrigin(n.lineage().Origin)
	r.mu.Unlock()
	return nil
}

func (r *Replica) prepared() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.note.Prepared
}

func (r *Replica) setStorage(s Storage) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.storage = s
}

// bootstrap writes the first configuration of the cluster. All members write the same one.
func (ri *raftInstance) bootstrap(log raft.LogStore, stable raft.StableStore) error {
	var c raft.Configuration
	for _, m := range sorted(ri.r.opts.Members) {
		c.Servers = append(c.Servers, raft.Server{Suffrage: raft.Voter, ID: raft.ServerID(m.ID), Address: raft.ServerAddress(m.Raft)})
	}
	if err := raft.BootstrapCluster(ri.r.raftConfig(), log, stable, ri.stores.Snapshots, nil, c); err != nil {
		return fmt.Errorf("bootstrap the cluster: %w", err)
	}
	ri.r.log.Info("cluster bootstrapped", "members", len(c.Servers))
	return nil
}

func others(members []Member, self string) []Member {
	return slices.DeleteFunc(slices.Clone(members), func(m Member) bool { return m.ID == self })
}

func sorted(members []Member) []Member {
	return slices.SortedFunc(slices.Values(members), func(a, b Member) int { return strings.Compare(a.ID, b.ID) })
}

// listDigest returns a short digest of the members' IDs and raft addresses. Nodes compare
// it to make sure that they start the cluster with the same members.
func listDigest(members []Member) string { return fmt.Sprintf("%016x", listID(members)) }

// listID returns the listDigest as a number.
func listID(members []Member) uint64 {
	h := sha256.New()
	for _, m := range sorted(members) {
		fmt.Fprintf(h, "%q %q\n", m.ID, m.Raft)
	}
	return binary.BigEndian.Uint64(h.Sum(nil))
}
