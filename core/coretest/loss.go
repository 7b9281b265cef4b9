package coretest

import (
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// A restore or a recovery may lose committed entries, so there is no single history any more. This file has
// the checks that must hold even then.

// expectLoss announces that disks lose entries which nodes have acknowledged. All checks stay in force until
// a node also calls an election for a recovery.
func (l *Ledger) expectLoss() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.mayLose = true
}

// fork gives up the single history. After a restore, the new cluster also uses indexes and terms again.
func (l *Ledger) fork(newCluster bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.forked = true
	if newCluster {
		clear(l.outcomes)
	}
}

func (l *Ledger) hasForked() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.forked
}

// recovering records that a node asks for the votes of nodes with torn tails.
func (l *Ledger) recovering() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.forked = l.forked || l.mayLose
}

// lostToDamage reports whether damage has destroyed an entry, and a recovery has replaced it. Only then
// may states differ: an absent node may still have the entry.
func (c *Cluster) lostToDamage() bool {
	for _, n := range c.Nodes() {
		n.Disk.mu.Lock()
		damaged := n.Disk.damaged
		n.Disk.mu.Unlock()
		for _, l := range damaged {
			if c.Ledger.hasForked() && c.Network.rules.replaced(position{l.Index, l.Term}) {
				return true
			}
		}
	}
	return false
}

// appliedAfterFork checks that an entry has the same outcome on all nodes. It records the grants for
// CheckAnswers.
func (l *Ledger) appliedAfterFork(node string, index uint64, e *lock.Entry, out *lock.Outcome) {
	if first := l.outcomes[position{index, out.Term}]; first != nil {
		if !sameOutcome(first, out) {
			l.violation("%s: outcome of entry %d: got %+v, another node got %+v", node, index, *out, *first)
		}
		return
	}
	l.keepOutcome(index, out)
	at := time.Since(l.history.began)
	for i, r := range out.Results {
		c := &e.Commands[i]
		switch t := l.tokens[max(c.Token, r.Token)]; {
		case r.Status == lock.Granted && t != nil && !l.takesToken(c.Owner, t):
			// It stays unrecorded, so CheckAnswers fails if a client receives it.
		case r.Status == lock.Granted:
			l.tokens[r.Token] = &Grant{Key: strings.Clone(c.Key), Token: r.Token, Owner: c.Owner, Lease: c.Lease, Begun: at, claim: c.Claim, attempt: c.Attempt}
			l.grants = append(l.grants, l.tokens[r.Token])
		case t == nil:
		case r.Status == lock.Reclaimed:
			l.reclaimed(index, t, c)
		case r.Status == lock.Released && !t.Released:
			t.Ended, t.Released, t.revoked = at, true, c.Kind == lock.KindRevoke
		case r.Status == lock.Renewed:
			t.Renewals++
		}
	}
}

// takesToken reports whether a new grant replaces an earlier one with the same token in the record.
//
// A recovery commits its survivor's old entries, whose tokens the other nodes can use too, before or after it. Nobody
// waits for such a grant any more. So the token belongs to the grant that a client has received or still waits for.
func (l *Ledger) takesToken(owner uint64, earlier *Grant) bool {
	outcome, earlierEnded := l.history.outcomeOf(earlier.Owner)
	_, ended := l.history.outcomeOf(owner)
	return earlierEnded && outcome != Granted && !ended
}

// doubted reports whether a grant was not renewed because of a recovery, although it is current.
func (l *Ledger) doubted(token uint64) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.tokens[token] != nil && l.tokens[token].doubted
}
