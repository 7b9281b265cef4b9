package replica

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/replica/internal/raftfix"
	"github.com/ticketing-io/ticketing/internal/base/input"
)

// termJump separates the terms before and after a recovery, which continues at its next multiple.
// So no lost node has an entry with the same index and term as a new one.
const termJump = 1_000_000

// plan is a recovery that an operator has asked for. It stays in the note until the log has it.
type plan struct {
	Servers []raft.Server `json:"servers"` // sorted by ID
	Waive   bool          `json:"without_grace_period,omitempty"`
	Last    uint64        `json:"last_index"` // of the log or the snapshot, when the plan was made
}

// Survivor is what a node reports while it waits for the other nodes of a recovery. Its log doesn't
// change meanwhile.
type Survivor struct {
	Configuration string `json:"configuration"` // digest of the planned one
	Waive         bool   `json:"without_grace_period"`
	Term          uint64 `json:"term"`
	LastTerm      uint64 `json:"last_term"`
	Last          uint64 `json:"last_index"`
}

// Recover gives a stopped node a new list of voters, after its cluster has permanently lost
// its quorum. It must run with the same file on every remaining node. The file has the
// format of hashicorp/raft's peers.json. Recover only records the list, so it can be repeated.
// The recovery happens when all listed nodes have started.
//
// Grants may be lost with the other nodes. So the recovery raises the token counter, and the
// cluster grants no locks for GracePeriod, unless waive is true on all nodes. Recover
// returns ErrInUse if the node is running.
//
// With Options.Ask, it returns ErrAlive while the members that the file omits run as a cluster. The start of the node
// checks that again.
func Recover(o Options, peersFile string, waive bool) (voters int, err error) {
	r, err := New(o)
	if err != nil {
		return 0, err
	}
	defer r.unlock()
	servers, err := readPeersFile(peersFile)
	if err != nil {
		return 0, fmt.Errorf("read the peers file: %w", err)
	}
	switch {
	case r.note.NodeID == singleID:
		return 0, fmt.Errorf("%w: it still belongs to a single server", ErrNotData)
	case !hasServer(servers, o.NodeID):
		return 0, refuse("this node, %q, is not in the peers file: run recover only on the nodes that the file lists", o.NodeID)
	case len(servers) > lock.MaxMembers:
		return 0, refuse("the peers file lists %d nodes, but the limit is %d", len(servers), lock.MaxMembers)
	case r.note.Diverged && len(servers) > 1:
		return 0, refuse("the state of %q differs from that of the other nodes: list either them, or only this node", o.NodeID)
	}
	stores, err := (&raftInstance{r: r, stop: make(chan struct{})}).openStores()
	if err != nil {
		return 0, err
	}
	defer stores.Close()
	switch has, err := raft.HasExistingState(stores.Log, stores.Stable, stores.Snapshots); {
	case err != nil:
		return 0, fmt.Errorf("check for existing data: %w", err)
	case !has:
		return 0, refuse("nothing to recover: no data in %s", o.DataDir)
	}
	last, errLast := stores.Log.LastIndex()
	list, errList := stores.Snapshots.List()
	if err := errors.Join(errLast, errList); err != nil {
		return 0, fmt.Errorf("find the end of the log: %w", err)
	}
	if len(list) > 0 {
		last = max(last, list[0].Index)
	}
	omitted, err := r.omittedMembers(stores, servers)
	if err != nil {
		return 0, err
	}
	if err := r.checkGone(omitted, servers); err != nil {
		return 0, err
	}
	return len(servers), r.updateNote(func(n *note) { n.Plan = &plan{servers, waive, last} })
}

// WithdrawRecovery undoes Recover on a stopped node, and reports whether there was a plan. It returns a Refusal if the
// recovery has already changed the log, and ErrInUse if the node is running.
func WithdrawRecovery(o Options) (withdrawn bool, err error) {
	r, err := New(o)
	if err != nil {
		return false, err
	}
	defer r.unlock()
	if r.note.Plan == nil {
		return false, nil
	}
	stores, err := (&raftInstance{r: r, stop: make(chan struct{})}).openStores()
	if err != nil {
		return false, err
	}
	defer stores.Close()
	begun := false
	err = searchBackward(stores.Log, func(last *raft.Log) bool {
		begun = isRecoveryTerm(last.Term) || isPlaceholder(last)
		return true
	})
	if err != nil {
		return false, err
	}
	if begun {
		return false, refuse("a recovery has already changed the log of %q", o.NodeID)
	}
	return true, r.updateNote(func(n *note) { n.Plan = nil })
}

// isRecoveryTerm reports whether a recovery, and no leader, has written the entries of a term.
func isRecoveryTerm(term uint64) bool { return term%termJump == 0 }

var errReservedTerm = fmt.Errorf("%w: this node was elected in a term that is reserved for a recovery", raftfix.ErrRestart)

// checkReservedTerm rejects the first entry of a leader in a recovery's term, which follows the term of a placeholder.
// The next election has the next term. Refusing the votes would not be enough, because a sole voter needs none.
func (ri *raftInstance) checkReservedTerm(entry *raft.Log) error {
	beginsReservedTerm := entry.Type == raft.LogNoop && isRecoveryTerm(entry.Term)
	if beginsReservedTerm && ri.isRaftLeader() {
		return errReservedTerm
	}
	return nil
}

func isPlaceholder(entry *raft.Log) bool {
	return entry.Type == raft.LogConfiguration && isRecoveryTerm(entry.Term+1)
}

// maxPeersFile is the size limit of a peers file, in bytes.
const maxPeersFile = 64 << 10

// readPeersFile returns the servers of a peers.json, sorted by ID. It has the checks of
// raft.ReadConfigJSON, which reads only plain UTF-8, and without a limit.
func readPeersFile(name string) (servers []raft.Server, err error) {
	text, err := input.ReadText(name, maxPeersFile)
	if err != nil {
		return nil, err
	}
	var peers []struct {
		ID       raft.ServerID      `json:"id"`
		Address  raft.ServerAddress `json:"address"`
		NonVoter bool               `json:"non_voter"`
	}
	if err := json.Unmarshal(text, &peers); err != nil {
		return nil, err
	}
	for i, p := range peers {
		server := raft.Server{ID: p.ID, Address: p.Address, Suffrage: raft.Voter}
		switch {
		case p.ID == "" || p.Address == "":
			return nil, fmt.Errorf(`node %d needs an "id" and an "address"`, i+1)
		case slices.ContainsFunc(servers, func(s raft.Server) bool { return s.ID == p.ID || s.Address == p.Address }):
			return nil, fmt.Errorf("node %d repeats the ID or address of another node", i+1)
		case p.NonVoter:
			server.Suffrage = raft.Nonvoter
		}
		servers = append(servers, server)
	}
	if !slices.ContainsFunc(servers, func(s raft.Server) bool { return s.Suffrage == raft.Voter }) {
		return nil, errors.New("it lists no voter")
	}
	return sortedServers(servers), nil
}

func sortedServers(servers []raft.Server) []raft.Server {
	return sortedBy(slices.Clone(servers), func(s raft.Server) string { return string(s.ID) })
}

// configurationDigest returns a short digest of the IDs, addresses and votes.
func configurationDigest(servers []raft.Server) string {
	h := sha256.New()
	for _, s := range sortedServers(servers) {
		fmt.Fprintf(h, "%q %q %d\n", s.ID, s.Address, s.Suffrage)
	}
	return hex.EncodeToString(h.Sum(nil)[:8])
}

// recovery carries out a plan on the log of a node whose raft has not started.
type recovery struct {
	*plan
	self    string
	timers  Timers
	omitted []Member
	own     Survivor
	last    raft.Log // the last entry; zero if the log is empty
	log     raft.LogStore
	stable  raft.StableStore
}

// followPlan waits until this node has done its part of a planned recovery, if there is one.
// DESIGN.md explains the steps.
func (ri *raftInstance) followPlan(log raft.LogStore, stable raft.StableStore) error {
	r := ri.r
	rec := recovery{plan: r.currentNote().Plan, self: r.opts.NodeID, timers: r.opts.Timers, log: log, stable: stable}
	if rec.plan == nil {
		return nil
	}
	if err := rec.readPosition(ri.stores.Snapshots); err != nil {
		return fmt.Errorf("recover: %w", err)
	}
	if rec.own.Last > rec.plan.Last && !isRecoveryTerm(rec.own.LastTerm) { // a leader has written these entries
		r.log.Warn("recovery: dropping the peers file, because this node has run in a cluster since \"ticketing recover\"")
		err := r.updateNote(func(n *note) { n.Plan = nil })
		return cmp.Or(err, r.currentNote().retirement())
	}
	var errOmitted error
	rec.omitted, errOmitted = r.omittedMembers(ri.stores, rec.Servers)
	logged, errLogged := storedLineage(ri.stores)
	if err := errors.Join(errOmitted, errLogged); err != nil {
		return fmt.Errorf("recover: %w", err)
	}
	defer r.survivor.Store(nil)
	reminded := time.Now().Add(askGrace - askReminder)
	for {
		alive := r.checkGone(rec.omitted, rec.Servers)
		r.offerSurvivor(&rec.own, alive)
		answers := r.askAll(others(membersOf(rec.Servers), rec.self))
		entries, waiting := rec.decide(answers)
		begins := len(entries) > 1 // else another node has begun, or this one must wait
		if alive != nil && (begins || waiting != nil) {
			waiting = fmt.Errorf("%w. %s", alive, withdrawAdvice)
		}
		r.setWaiting(waiting)
		switch {
		case waiting == nil && begins:
			return r.finishPlan(&rec, entries, r.lifeAfterRecovery(logged.Identity, answers))
		case waiting == nil:
			return r.finishPlan(&rec, entries, r.lifeBegunBy(answers))
		case time.Since(reminded) < askReminder:
		case errors.Is(waiting, ErrAlive):
			reminded = time.Now()
			r.log.Error("recovery refused", "reason", waiting)
		default:
			reminded = time.Now()
			r.log.Warn("recovery: waiting for all nodes of the peers file", "reason", waiting)
		}
		select {
		case <-time.After(askPause):
		case <-ri.stop:
			return errStopped
		}
	}
}

const withdrawAdvice = `To rejoin them, stop this node, run "ticketing recover --config FILE --withdraw", and start it. ` +
	"To recover nevertheless, stop the other nodes for good"

// offerSurvivor lets the other listed nodes count on this one, unless the omitted members are alive. Only this node may
// be able to reach them.
func (r *Replica) offerSurvivor(own *Survivor, alive error) {
	if alive != nil {
		own = nil
	}
	r.survivor.Store(own)
}

// lifeAfterRecovery returns the lineage for this node and the other survivors.
// logged is the newest identity in the stores, which no survivor may have applied.
func (r *Replica) lifeAfterRecovery(logged lock.Identity, survivors []answer) *lock.Lineage {
	newest := logged
	var directories []uint64
	for _, a := range append(survivors, answer{status: r.Status()}) {
		newest = latest(newest, a.status.Introduction.Identity)
		if s := a.status.Successor; s != nil {
			newest = latest(newest, s.Identity)
		}
		if id := a.status.Introduction.Directory; id != 0 {
			directories = append(directories, id)
		}
	}
	return r.nextLife(newest, directories)
}

// lifeBegunBy returns the lineage that another survivor has drawn for this node, or nil. Without it, this node would
// stop for the Successor that a third one still reports.
func (r *Replica) lifeBegunBy(survivors []answer) *lock.Lineage {
	for _, a := range survivors {
		if a.status.Introduction.continues(r.Introduction()) {
			return &a.status.Introduction.Lineage
		}
	}
	return nil
}

// finishPlan appends this node's entries, and then records that it is done. lineage may be nil.
func (r *Replica) finishPlan(rec *recovery, entries []*raft.Log, lineage *lock.Lineage) error {
	if err := rec.append(entries); err != nil {
		return fmt.Errorf("recover: %w", err)
	}
	r.log.Warn("recovery: continuing with the nodes of the peers file", "nodes", len(rec.Servers))
	marker, rank := r.currentMarker(), r.nextRank()
	return r.updateNote(func(n *note) {
		n.noteUndone(marker)
		n.outrank(marker, rank)
		last := recovered{Omitted: rec.omitted, Replaces: n.lastRecovery().Replaces}
		if n.Successor != nil {
			last.Replaces = n.Successor.Identity.Life
		}
		n.Plan, n.Diverged, n.Successor, n.Recovered = nil, false, nil, &last
		n.Lineage = cmp.Or(lineage, n.Lineage)
		if len(entries) > 1 { // this recovery also makes up for a torn tail
			n.mend()
		}
	})
}

// readPosition finds the end of the log. It first deletes the placeholder of an unfinished recovery,
// with which the log would seem newer than it is.
func (rec *recovery) readPosition(snapshots raft.SnapshotStore) error {
	index, err := rec.log.LastIndex()
	if rec.last = (raft.Log{}); err == nil && index > 0 {
		err = rec.log.GetLog(index, &rec.last)
	}
	if err != nil {
		return err
	}
	if isPlaceholder(&rec.last) {
		if err := rec.log.DeleteRange(index, index); err != nil {
			return err
		}
		return rec.readPosition(snapshots)
	}
	rec.own = Survivor{Configuration: configurationDigest(rec.Servers), Waive: rec.Waive, LastTerm: rec.last.Term, Last: index}
	list, err := snapshots.List()
	if err != nil {
		return err
	}
	if len(list) > 0 && list[0].Index > index {
		rec.own.LastTerm, rec.own.Last = list[0].Term, list[0].Index
	}
	rec.own.Term, err = rec.stable.GetUint64(raftTermKey)
	return err
}

// decide returns the entries that this node must append, or what it is waiting for.
func (rec *recovery) decide(answers []answer) ([]*raft.Log, error) {
	survivors := map[raft.ServerID]*Survivor{raft.ServerID(rec.self): &rec.own}
	term, waive := rec.own.Term, rec.Waive
	var missing []string
	for _, a := range answers {
		switch id, s := a.member.ID, a.status.Survivor; {
		case a.err != nil:
			missing = append(missing, fmt.Sprintf("%s: %v", id, a.err))
		case a.status.Configuration == rec.own.Configuration && slices.Contains(a.status.Voters, id):
			return rec.placeholder(a.status.LastTerm), nil
		case a.status.RecoveryRefused:
			missing = append(missing, id+": "+a.status.Reason)
		case s == nil || s.Configuration != rec.own.Configuration:
			missing = append(missing, id+": stop it, and run \"ticketing recover\" there with the same peers file")
		default:
			survivors[raft.ServerID(id)] = s
			term, waive = max(term, s.Term), waive && s.Waive
		}
	}
	if len(missing) > 0 {
		return nil, errors.New(strings.Join(missing, "; "))
	}
	newest := slices.MaxFunc(rec.Servers, func(a, b raft.Server) int {
		x, y := survivors[a.ID], survivors[b.ID]
		return cmp.Or(cmp.Compare(x.LastTerm, y.LastTerm), cmp.Compare(x.Last, y.Last), cmp.Compare(b.Suffrage, a.Suffrage))
	})
	switch {
	case newest.Suffrage != raft.Voter:
		return nil, fmt.Errorf("%s has the newest log: make it a voter in the peers file", newest.ID)
	case string(newest.ID) != rec.self:
		return nil, fmt.Errorf("%s has the newest log, and starts first", newest.ID)
	}
	return rec.entries((term/termJump+1)*termJump, waive), nil
}

// entries returns the recovery and the new configuration. They are in this order, so that no node
// can be elected by the new voters without the recovery.
func (rec *recovery) entries(term uint64, waive bool) []*raft.Log {
	command := lock.Command{Kind: lock.KindRecover, Recovery: rec.timers.operatorRecovery(waive)}
	if rec.last.Index > 0 && isRecoveryTerm(rec.last.Term) { // an interrupted attempt has skipped the tokens
		command.Recovery.Jump = lock.TailJump
	}
	e := lock.Entry{First: uint64(time.Now().UnixMicro()), Commands: []lock.Command{command}}
	return []*raft.Log{{Term: term, Type: raft.LogCommand, Data: lock.AppendEntry(nil, &e)}, configurationEntry(term, rec.Servers)}
}

// placeholder returns a configuration with which this node votes for the new voters, but starts no
// election. No leader has its term, so the first one overwrites it. lastTerm is that of a node that
// has the new configuration. The result is empty if this node has missed no recovery.
func (rec *recovery) placeholder(lastTerm uint64) []*raft.Log {
	recovered := lastTerm / termJump * termJump
	if rec.own.LastTerm >= recovered {
		return nil
	}
	servers := slices.Clone(rec.Servers)
	for i := range servers {
		if string(servers[i].ID) == rec.self {
			servers[i].Suffrage = raft.Nonvoter
		}
	}
	return []*raft.Log{configurationEntry(recovered-1, servers)}
}

func configurationEntry(term uint64, servers []raft.Server) *raft.Log {
	return &raft.Log{Term: term, Type: raft.LogConfiguration, Data: raft.EncodeConfiguration(raft.Configuration{Servers: servers})}
}

// append appends entries of one term to the log.
func (rec *recovery) append(entries []*raft.Log) error {
	if len(entries) == 0 {
		return nil
	}
	for i, e := range entries {
		e.Index = rec.own.Last + 1 + uint64(i)
	}
	if err := rec.stable.SetUint64(raftTermKey, max(rec.own.Term, entries[0].Term)); err != nil {
		return err
	}
	return rec.log.StoreLogs(entries)
}
