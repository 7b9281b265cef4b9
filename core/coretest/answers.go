package coretest

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"
)

// CheckAnswers checks the answers that clients received, against the grants that the nodes applied
// and against each other.
func CheckAnswers(operations []Operation, grants []Grant) error {
	return errors.Join(
		checkGrants(operations, grants),
		checkTokenOrder(operations),
		checkExclusion(operations),
		checkObservers(operations),
		checkFairness(operations),
	)
}

// checkGrants checks that a node had applied each successful operation before its answer, and that
// rejected acquires were never granted.
func checkGrants(operations []Operation, grants []Grant) error {
	granted, tokens := map[uint64]*Grant{}, map[uint64]*Grant{}
	for i := range grants {
		granted[grants[i].Owner], tokens[grants[i].Token] = &grants[i], &grants[i]
	}
	for i := range operations {
		o := &operations[i]
		t := granted[o.Owner]
		switch o.Outcome {
		case Granted:
			if t == nil || t.Token != o.Token || t.Key != o.Key || t.Begun > o.end.at {
				return fmt.Errorf("%v: no node had applied the grant", o)
			}
			if t.revoked {
				return fmt.Errorf("an accepted grant was taken away: %v", o)
			}
		case TimedOut, Busy, Skipped:
			if t != nil {
				return fmt.Errorf("%v: it was granted with token %d at %v", o, t.Token, t.Begun)
			}
		case Released:
			if t := tokens[o.Token]; t == nil || !t.Released || t.Ended > o.end.at || t.Key != o.Key {
				return fmt.Errorf("%v: no node had applied the release", o)
			}
		case Renewed:
			if t := tokens[o.Token]; t == nil || t.Renewals == 0 || t.Key != o.Key {
				return fmt.Errorf("%v: no node had applied the renewal", o)
			}
		}
	}
	return nil
}

// checkTokenOrder checks that tokens increase over all keys: an acquire that starts after another
// one was granted must get a greater token. A claim starts with its first attempt.
func checkTokenOrder(operations []Operation) error {
	var byEnd []*Operation
	for i := range operations {
		if operations[i].Outcome == Granted {
			byEnd = append(byEnd, &operations[i])
		}
	}
	byCall := slices.Clone(byEnd)
	slices.SortFunc(byEnd, func(a, b *Operation) int { return cmp.Compare(a.end.seq, b.end.seq) })
	slices.SortFunc(byCall, func(a, b *Operation) int { return cmp.Compare(a.claim.first.seq, b.claim.first.seq) })
	var greatest *Operation
	for _, o := range byCall {
		for len(byEnd) > 0 && byEnd[0].end.seq < o.claim.first.seq {
			if greatest == nil || byEnd[0].Token > greatest.Token {
				greatest = byEnd[0]
			}
			byEnd = byEnd[1:]
		}
		if greatest != nil && o.Token <= greatest.Token {
			return fmt.Errorf("the tokens do not increase:\n%v\n%v", greatest, o)
		}
	}
	return nil
}

// checkFairness checks that waiters of a key at the same leader are granted in order. The order is
// only certain if the service had the first acquire before the client sent the second.
func checkFairness(operations []Operation) error {
	type queue struct {
		period int64
		key    string
	}
	queues := map[queue][]*Operation{}
	for i := range operations {
		if o := &operations[i]; o.acquire() && o.Wait > 0 && o.accepted.seq != 0 {
			queues[queue{o.Period, o.Key}] = append(queues[queue{o.Period, o.Key}], o)
		}
	}
	for _, list := range queues {
		for _, second := range list {
			if second.Outcome != Granted || second.claim.attempt > 1 { // that returns to its old place
				continue
			}
			for _, first := range list {
				inOrder := first.accepted.seq < second.call.seq
				decided := first.Outcome == Granted || first.Outcome == TimedOut
				// A process that wakes from a pause delivers its answers at one instant, in any order.
				onlyDeliveredLater := first.end.at == second.end.at && first.Token < second.Token
				overtaken := second.end.seq < first.end.seq && !onlyDeliveredLater
				if inOrder && decided && overtaken {
					return fmt.Errorf("granted out of order:\n%v\n%v", first, second)
				}
			}
		}
	}
	return nil
}

// CheckTimeout checks that every operation ends in time: an acquire within its wait plus slack, and a
// release, renewal or canceled acquire within slack. The end of the session also ends an operation.
func CheckTimeout(operations []Operation, slack time.Duration) error {
	for i := range operations {
		o := &operations[i]
		switch {
		case o.end.seq == 0:
			return fmt.Errorf("%v: no answer", o)
		case o.end.at-o.call.at > o.Wait+slack, o.canceled.seq != 0 && o.end.at-o.canceled.at > slack:
			return fmt.Errorf("%v: the answer took %v", o, o.end.at-o.call.at)
		}
	}
	return nil
}
