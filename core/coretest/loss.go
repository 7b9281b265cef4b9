package coretest

import (
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// A restore or a recovery may lose committed entries, so there is no single history any more. This file has
// the checks that must hold even then.

// expectLoss announces that the next recovery may lose committed entries. Until a node applies one, all
// checks stay in force.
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

func isRecovery(e *lock.Entry) bool {
	return slices.ContainsFunc(e.Commands, func(c lock.Command) bool { return c.Kind == lock.KindRecover })
}

// appliedAfterFork checks that an entry has the same outcome on all nodes, and that no token is granted twice.
// It records the grants for CheckAnswers.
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
		switch t := l.tokens[c.Token]; {
		case r.Status == lock.Granted:
			if l.tokens[r.Token] != nil {
				l.violation("entry %d grants token %d a second time", index, r.Token)
			}
			l.tokens[r.Token] = &Grant{Key: strings.Clone(c.Key), Token: r.Token, Owner: c.Owner, Lease: c.Lease, Begun: at}
			l.grants = append(l.grants, l.tokens[r.Token])
		case t == nil:
		case r.Status == lock.Released && !t.Released:
			t.Ended, t.Released = at, true
		case r.Status == lock.Renewed:
			t.Renewals++
		}
	}
}
