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
		case TimedOut, Busy:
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

// checkExclusion checks that no two clients believe at the same time that they hold a key. A client
// believes so from the answer until it sends the release or its lease has expired. It counts the
// lease from when it sent the acquire or the last successful renewal.
func checkExclusion(operations []Operation) error {
	type hold struct {
		o     *Operation
		until time.Duration
	}
	holds := map[string][]hold{}
	released, renewed := map[uint64]time.Duration{}, map[uint64]time.Duration{}
	for i := range operations {
		switch o := &operations[i]; {
		case o.acquire():
		case o.Outcome == Renewed:
			renewed[o.Token] = max(renewed[o.Token], o.call.at+o.Lease)
		case !o.renewal():
			if at, ok := released[o.Token]; !ok || o.call.at < at {
				released[o.Token] = o.call.at
			}
		}
	}
	for i := range operations {
		o := &operations[i]
		if o.Outcome != Granted {
			continue
		}
		until := max(o.call.at+o.Lease, renewed[o.Token])
		if at, ok := released[o.Token]; ok {
			until = min(until, at)
		}
		if o.end.at < until {
			holds[o.Key] = append(holds[o.Key], hold{o, until})
		}
	}
	for _, list := range holds {
		slices.SortFunc(list, func(a, b hold) int { return cmp.Compare(a.o.end.at, b.o.end.at) })
		for i := 1; i < len(list); i++ {
			if list[i].o.end.at < list[i-1].until {
				return fmt.Errorf("two clients hold the key:\n%v\n%v", list[i-1].o, list[i].o)
			}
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
				if inOrder && decided && second.end.seq < first.end.seq {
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
