package coretest

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/lock"
)

// maxViolations is the maximum number of violations that a ledger keeps. The first ones matter most.
const maxViolations = 20

// Grant is one grant as the nodes applied it, from the entry that granted it to the entry that ended it.
type Grant struct {
	Key      string
	Token    uint64
	Owner    uint64
	Lease    time.Duration // as requested by the acquire
	Renewals int
	Begun    time.Duration // when a node first applied it
	Ended    time.Duration // when a node first applied its end; 0 if it has not ended
	Released bool          // it was released and did not expire

	epoch   int        // Ledger.epochs at its start
	claim   lock.Claim // zero after a recovery
	attempt uint32
	doubted bool // a renewal was rejected during a grace period
	stopped bool // an operator has asked it to stop
	revoked bool // canceled, or released because it was undelivered

	share     lock.Share
	doneUntil time.Duration // of a job's run: what its success makes done

	notBefore   time.Duration // earliest end of the lease, with its renewals
	notAfter    time.Duration // latest end of the lease, without the gaps
	gaps        time.Duration // time between epochs during the grant; before its end, the ledger's total at its start
	endProposed time.Duration // when the entry that ended the lease was first on a disk; it was proposed before
}

// entry is one committed entry.
type entry struct {
	data    []byte
	outcome lock.Outcome
	at      time.Duration       // when a node first applied it
	digest  [32]byte            // of the machine after it
	open    map[string][]*Grant // after it
	next    uint64              // the next token after it
}

// Ledger records what the nodes apply, and checks it. The first node to apply an entry defines the
// history, and all others must agree. The ledger also applies the entries to a lock machine of its own.
type Ledger struct {
	history *History
	stored  *writeTimes
	durable func(index uint64, data []byte) error // returns an error if no majority has the entry on disk

	watchBook watchBook // has its own lock

	mu         sync.Mutex
	entries    map[uint64]*entry
	last       uint64 // index
	machine    *lock.Machine
	applied    time.Duration // when the last entry was applied
	previous   time.Duration // when the entry before it was applied; the last entry was proposed later
	gaps       time.Duration // total time between epochs
	epochs     int
	began      time.Duration       // when the machine's time was 0
	token      uint64              // the greatest token granted
	open       map[string][]*Grant // current grants by key, oldest first; entries share the lists
	owners     map[uint64]*Grant   // all grants by owner
	grants     []*Grant
	violations []error

	tokens          map[uint64]*Grant        // all grants by token
	cools           map[string]bool          // keys whose last grant had a minimum or a cooldown
	succeeded       map[string]time.Duration // the latest doneUntil of a success, by key
	pauses          map[string]jobPause
	overdue         wallReading // of the last lock.KindOverdue
	quota           int
	outcomes        map[position]*lock.Outcome
	mayLose, forked bool // see loss.go
}

// NewLedger returns an empty ledger. durable returns an error if an entry is not on the disks of a
// majority. The ledger calls it when the first node applies an entry.
func NewLedger(h *History, durable func(index uint64, data []byte) error) *Ledger {
	return &Ledger{
		history: h, durable: durable,
		stored:    &writeTimes{began: h.began, times: make(map[writeKey]time.Duration)},
		entries:   make(map[uint64]*entry),
		machine:   lock.New(),
		open:      make(map[string][]*Grant),
		succeeded: make(map[string]time.Duration),
		owners:    make(map[uint64]*Grant),
		tokens:    make(map[uint64]*Grant),
		cools:     make(map[string]bool),
		pauses:    make(map[string]jobPause),
		outcomes:  make(map[position]*lock.Outcome),
	}
}

// writeTimes records when each entry was first written to a disk. It was proposed before that.
type writeTimes struct {
	began time.Time
	mu    sync.Mutex
	times map[writeKey]time.Duration
}

type writeKey struct {
	index uint64
	data  string
}

func (w *writeTimes) note(l *raft.Log) {
	if l.Type != raft.LogCommand {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	key := writeKey{l.Index, string(l.Data)}
	if _, ok := w.times[key]; !ok {
		w.times[key] = time.Since(w.began)
	}
}

func (w *writeTimes) of(index uint64, data []byte) (time.Duration, bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	at, ok := w.times[writeKey{index, string(data)}]
	return at, ok
}

func (l *Ledger) violation(format string, args ...any) {
	if len(l.violations) < maxViolations {
		l.violations = append(l.violations, fmt.Errorf("%12v: "+format, append([]any{time.Since(l.history.began)}, args...)...))
	}
}

// Violation records a violation that was found outside the ledger.
func (l *Ledger) Violation(format string, args ...any) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.violation(format, args...)
}

// Err returns the violations found so far.
func (l *Ledger) Err() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return errors.Join(l.violations...)
}

// Grants returns a copy of all grants, in the order of their tokens.
func (l *Ledger) Grants() []Grant {
	l.mu.Lock()
	defer l.mu.Unlock()
	list := make([]Grant, len(l.grants))
	for i, t := range l.grants {
		list[i] = *t
	}
	return list
}

// Open returns the current grants.
func (l *Ledger) Open() (list []Grant) {
	for _, t := range l.Grants() {
		if t.Ended == 0 {
			list = append(list, t)
		}
	}
	return list
}

// Epochs returns the number of epochs so far.
func (l *Ledger) Epochs() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.epochs
}

// Now returns the time of the lock machine.
func (l *Ledger) Now() time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.machine.Now()
}

// Applied records that a node applied an entry.
func (l *Ledger) Applied(node string, index uint64, e *lock.Entry, out *lock.Outcome) {
	data := lock.AppendEntry(nil, e)
	l.mu.Lock()
	defer l.mu.Unlock()
	first := l.entries[index]
	switch {
	case l.forked:
		l.appliedAfterFork(node, index, e, out)
	case first != nil && !bytes.Equal(first.data, data):
		l.violation("%s applied a different entry %d than another node", node, index)
	case first != nil && !sameOutcome(&first.outcome, out):
		l.violation("%s: outcome of entry %d: got %+v, another node got %+v", node, index, *out, first.outcome)
	case first != nil:
	case index < l.last:
		l.violation("%s applied entry %d, but another node skipped it and applied entry %d", node, index, l.last)
	default:
		l.append(node, index, data, e, out)
	}
}

// keepOutcome records and returns a copy of an outcome.
func (l *Ledger) keepOutcome(index uint64, out *lock.Outcome) *lock.Outcome {
	kept := &lock.Outcome{Epoch: out.Epoch, Results: slices.Clone(out.Results), Ended: slices.Clone(out.Ended)}
	l.outcomes[position{index, out.Term}] = kept
	return kept
}

// deleted checks that a node has deleted no committed entry, unless its snapshot covers it.
func (l *Ledger) deleted(node string, logs []raft.Log) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, gone := range logs {
		if l.outcomes[position{gone.Index, gone.Term}] != nil && !l.forked {
			l.violation("%s deleted the committed entry %d", node, gone.Index)
			return
		}
	}
}

func sameOutcome(a, b *lock.Outcome) bool {
	return a.Epoch == b.Epoch && slices.EqualFunc(a.Results, b.Results, sameContent) && slices.EqualFunc(a.Ended, b.Ended, sameContent)
}

// sameContent follows pointers, which differ between nodes.
func sameContent[T comparable](a, b T) bool { return a == b || reflect.DeepEqual(a, b) }

// append records an entry that no node has applied before.
func (l *Ledger) append(node string, index uint64, data []byte, e *lock.Entry, out *lock.Outcome) {
	at := time.Since(l.history.began)
	if err := l.durable(index, data); err != nil {
		l.violation("%s applied entry %d too early: %v", node, index, err)
	}
	var own lock.Outcome
	before := l.machine.Epoch()
	l.machine.Apply(e, &own)
	if !sameOutcome(&own, out) {
		l.violation("%s: outcome of entry %d: got %+v, want %+v", node, index, *out, own)
	}
	l.watchBook.noteEnds(own.Runs)
	if len(e.Commands) > 0 && e.Commands[0].Kind == lock.KindRestore && out.Results[0].Status == lock.Done {
		l.adopt(l.machine)
	}
	if now := l.machine.Now(); l.epochs > 0 && now > at-l.began {
		l.violation("entry %d sets the machine's time to %v, but only %v have passed", index, now, at-l.began)
	}
	if e.First != 0 {
		if l.epochs++; l.epochs == 1 {
			l.began, _ = l.stored.of(index, data) // at the first start, disks are fast
		}
		// The next leader may commit an epoch's last entry long after it was proposed. So the gap
		// counts from the entry before it.
		if before > 0 {
			l.gaps += at - l.previous
		}
	}
	l.entries[index] = &entry{data: data, outcome: *l.keepOutcome(index, out), at: at, digest: lock.Digest(l.machine)}
	l.last = index

	proposedBefore, ok := l.stored.of(index, data)
	if !ok {
		l.violation("%s applied entry %d, but it is not on any disk", node, index)
	}
	for i := range out.Ended {
		l.endLease(index, &out.Ended[i], at, proposedBefore)
	}
	// Only one entry of an epoch is in progress at a time. So the entry before it had been applied
	// when this one was proposed.
	proposedAfter := time.Duration(0)
	if e.First != 0 || e.Epoch == out.Epoch {
		proposedAfter = l.applied
	}
	for i, r := range out.Results {
		l.result(index, &e.Commands[i], r, at, proposedAfter)
	}
	l.entries[index].open = maps.Clone(l.open)
	l.entries[index].next = l.machine.NextToken()
	l.checkQuota(index)
	followsClock := len(e.Commands) == 1 && e.Commands[0].Kind == lock.KindClock
	if !followsClock { // the entry after that was sealed before it
		l.previous, l.applied = l.applied, at
	}
}

// current returns the current grant of a key that has the token, or nil.
func (l *Ledger) current(key string, token uint64) *Grant {
	for _, t := range l.open[key] {
		if t.Token == token {
			return t
		}
	}
	return nil
}

func optionsOf(c *lock.Command) *lock.Options { return cmp.Or(c.Options, &lock.Options{}) }

// endLease records that the lease of a grant expired.
func (l *Ledger) endLease(index uint64, g *lock.Grant, at, proposedBefore time.Duration) {
	t := l.current(g.Key, g.Token)
	if t == nil {
		l.violation("entry %d expires %s, token %d, which is not current", index, g.Key, g.Token)
		return
	}
	if proposedBefore < t.notBefore {
		l.violation("entry %d, proposed before %v, expires %s, token %d, whose lease lasts until %v: %+v",
			index, proposedBefore, g.Key, g.Token, t.notBefore, *t)
	}
	t.endProposed = proposedBefore
	l.end(t, at, false)
}

func (l *Ledger) end(t *Grant, at time.Duration, released bool) {
	t.Ended, t.Released = at, released
	t.gaps = l.gaps - t.gaps
	l.open[t.Key] = slices.DeleteFunc(slices.Clone(l.open[t.Key]), func(other *Grant) bool { return other == t })
}

func (l *Ledger) result(index uint64, c *lock.Command, r lock.Result, at, proposedAfter time.Duration) {
	t, holders := l.current(c.Key, cmp.Or(r.Token, c.Token)), l.open[c.Key]
	room := fits(holders, max(1, uint64(optionsOf(c).Slots)))
	switch r.Status {
	case lock.Skipped:
		l.checkRun(index, c, true)
	case lock.Granted:
		l.checkRun(index, c, false)
		l.endLatePause(index, c.Key)
		if l.paused(c.Key) {
			l.violation("entry %d grants %s with token %d during a pause", index, c.Key, r.Token)
		}
		if !room {
			l.violation("entry %d grants %s with token %d, but its %d holders leave no room", index, c.Key, r.Token, len(holders))
		}
		if r.Token <= l.token {
			l.violation("entry %d grants %s with token %d, but token %d was granted before", index, c.Key, r.Token, l.token)
		}
		l.token = max(l.token, r.Token)
		l.cools[c.Key] = c.Cooldown > 0
		l.begin(index, c, r.Token, at, proposedAfter)
	case lock.Reclaimed:
		if t == nil {
			l.violation("entry %d hands over %s, token %d, which is not current", index, c.Key, r.Token)
			return
		}
		l.reclaimed(index, t, c)
		l.checkStop(index, t, &r)
		t.notBefore, t.notAfter = max(t.notBefore, proposedAfter+c.Lease), max(t.notAfter, at+c.Lease)
	case lock.Done:
		l.notePauses(index, c)
		if c.Kind == lock.KindStop && t == nil {
			l.violation("entry %d stops %s, token %d, which is not current", index, c.Key, c.Token)
		} else if c.Kind == lock.KindStop {
			t.stopped = true
		}
		if c.Kind == lock.KindRecover {
			for _, t := range l.grants {
				t.claim = lock.Claim{}
			}
		}
	case lock.Held:
		if room && !l.cools[c.Key] && !l.paused(c.Key) {
			l.violation("entry %d rejects an acquire of %s, but the key has room", index, c.Key)
		}
	case lock.Released:
		if t == nil || t.Token != c.Token && (c.Claim == lock.Claim{} || c.Claim != t.claim) {
			l.violation("entry %d releases %s, token %d, which is not current", index, c.Key, c.Token)
			return
		}
		l.checkStop(index, t, &r)
		t.revoked = c.Kind == lock.KindRevoke
		l.cools[c.Key] = !t.revoked && (l.cools[c.Key] || c.Cooldown > 0)
		if isSuccess(uint64(c.Report.Ending)) {
			l.succeeded[t.Key] = max(l.succeeded[t.Key], t.doneUntil)
		}
		l.end(t, at, true)
	case lock.Renewed:
		if t == nil {
			l.violation("entry %d renews %s, token %d, which is not current", index, c.Key, c.Token)
			return
		}
		l.checkStop(index, t, &r)
		t.Renewals++
		t.notBefore, t.notAfter = max(t.notBefore, proposedAfter+c.Lease), max(t.notAfter, at+c.Lease)
	case lock.RecordedLate:
		l.recordedLate(index, c)
	case lock.InGracePeriod:
		if c.Kind == lock.KindRenew && t != nil { // of a reservation
			t.doubted = true
		}
	case lock.NotCurrent:
		if _, grace := l.machine.GraceUntil(); grace && c.Kind == lock.KindRenew && t != nil {
			t.doubted = true
			return
		}
		if c.Kind == lock.KindRevoke { // the grant may belong to a later attempt
			return
		}
		if _, ok := l.machine.Grant(c.Key, c.Token); ok && t != nil && t.Begun < at {
			l.violation("entry %d rejects a release or renewal of %s, token %d, which is current", index, c.Key, c.Token)
		}
	}
}

func (l *Ledger) begin(index uint64, c *lock.Command, token uint64, at, proposedAfter time.Duration) {
	if sent, ok := l.history.calledAt(c.Owner); ok {
		proposedAfter = max(proposedAfter, sent)
	}
	t := &Grant{
		Key: strings.Clone(c.Key), Token: token, Owner: c.Owner, Lease: c.Lease, Begun: at, epoch: l.epochs, claim: c.Claim, attempt: c.Attempt,
		notBefore: proposedAfter + c.Lease, notAfter: at + c.Lease, gaps: l.gaps, share: optionsOf(c).Share, doneUntil: doneUntil(optionsOf(c).End, optionsOf(c).Tick),
	}
	if twice := l.owners[t.Owner]; twice != nil {
		l.violation("entry %d grants %s to owner %d, who already got token %d", index, t.Key, t.Owner, twice.Token)
	}
	l.open[t.Key] = append(l.open[t.Key], t)
	l.owners[t.Owner], l.tokens[token] = t, t
	l.grants = append(l.grants, t)
}

// Saved checks a snapshot that a node has made or received. Its state must be that after the last
// entry up to its index.
func (l *Ledger) Saved(node string, index uint64, content []byte) {
	m, err := lock.Read(bytes.NewReader(content))
	l.mu.Lock()
	defer l.mu.Unlock()
	if err != nil {
		l.violation("%s saved an invalid snapshot of entry %d: %v", node, index, err)
		return
	}
	if !l.forked && lock.Digest(m) != l.digestAfter(index) {
		l.violation("%s saved a snapshot of entry %d with a wrong state", node, index)
	}
}

// digestAfter returns the digest of the state at an index. Raft's own entries come first, and leave the machine empty.
func (l *Ledger) digestAfter(index uint64) [32]byte {
	for at := index; at > 0; at-- {
		if e := l.entries[at]; e != nil {
			return e.digest
		}
	}
	return lock.Digest(lock.New())
}

// Restored checks the state that a node loaded from a snapshot. It must be one that the cluster was
// in.
func (l *Ledger) Restored(node string, m *lock.Machine) {
	digest := lock.Digest(m)
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.forked || digest == l.digestAfter(0) || digest == lock.Digest(l.machine) {
		return
	}
	for _, e := range l.entries {
		if e.digest == digest {
			return
		}
	}
	l.violation("%s loaded a state that the cluster was never in", node)
}

// ExpectRestore does nothing: the ledger recognizes a restore by its entry.
func (l *Ledger) ExpectRestore() {}

// adopt continues from a restored state. Its grants keep the rest of their leases.
func (l *Ledger) adopt(m *lock.Machine) {
	at := time.Since(l.history.began)
	if next := m.NextToken(); next <= l.token {
		l.violation("the next token after a restore is %d, but %d was granted before", next, l.token)
	}
	l.began = l.previous - m.Now()
	clear(l.open)
	for _, g := range m.Grants() {
		left := g.Deadline - m.Now()
		t := &Grant{
			Key: g.Key, Token: g.Token, Owner: g.Owner, Lease: left, Renewals: int(g.Renewals), Begun: at,
			notBefore: l.previous + left, notAfter: at + left, gaps: l.gaps, share: g.Share, stopped: g.Stop != nil,
		}
		l.open[t.Key] = append(l.open[t.Key], t)
		l.grants = append(l.grants, t)
	}
	for _, j := range m.Jobs() {
		if j.Paused() {
			l.pauses[j.Key] = jobPause{j.Pause.Deadline, j.Pause.Until}
		}
		l.succeeded[j.Key] = j.PeriodEnd
		if j.Plan.ID != 0 {
			l.succeeded[j.Key] = j.Done().For + time.Millisecond
		}
		if t := l.current(j.Key, j.Running.Token); t != nil {
			t.doneUntil = j.Running.PeriodEnd
			if j.Running.PlanID != 0 {
				t.doneUntil = j.Running.For + time.Millisecond
			}
		}
	}
}

// CheckLateness returns an error if a lease ended too late. A lease may be extended by the time
// between epochs, and by slack for the commits. It ends when the entry that expires it is proposed,
// because the next leader may commit that entry much later.
func (l *Ledger) CheckLateness(slack time.Duration) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, t := range l.grants {
		if lagging := t.endProposed - t.notAfter - t.gaps; t.Ended > 0 && !t.Released && lagging > slack {
			return fmt.Errorf("%s, token %d, granted at %v and renewed %d times: expected to end by %v, ended at %v: %v late, of which %v were between epochs",
				t.Key, t.Token, t.Begun, t.Renewals, t.notAfter, t.Ended, lagging+t.gaps, t.gaps)
		}
	}
	return nil
}
