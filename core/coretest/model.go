package coretest

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"
)

// keyState is the state of one key: the grants that may be current, and the greatest token so far.
type keyState struct {
	holders []holder
	highest uint64
}

// holder is a grant in the model. Its until is the earliest end of its lease.
type holder struct {
	tenure
	proofs int // successful renewals and releases that are still to come
}

// hindsight is what the whole history says about a grant. It spares the search from guessing.
type hindsight struct {
	previous uint64 // the next lower token that was granted
	proofs   int
}

// lockModel specifies a lock for porcupine, one key at a time.
//
// Leases end in the machine's time, which clients can't see. But that time never runs ahead of real
// time, and a lease begins after the client sent its acquire. So a lease can't have ended before
// that moment plus its length. Later, it may or may not have ended, and the model accepts both.
//
// An operation with an unknown outcome can take effect at any time after its call, or never, so its
// end is set to infinity. An unknown release ends its grant. Unknown acquires and renewals change
// nothing here: they could only forbid outcomes that are legal without them.
var lockModel = porcupine.Model{
	Init: func() any { return keyState{} },
	Step: func(state, input, output any) (bool, any) {
		s := state.(keyState)
		s.holders = slices.Clone(s.holders)
		legal := s.step(input.(*Operation), output.(hindsight))
		return legal, s
	},
	Equal: func(a, b any) bool {
		s, t := a.(keyState), b.(keyState)
		return s.highest == t.highest && slices.Equal(s.holders, t.holders)
	},
	DescribeOperation: func(input, _ any) string { return input.(*Operation).String() },
}

// step applies an operation, and reports whether its outcome is legal.
func (s *keyState) step(o *Operation, known hindsight) (legal bool) {
	i := slices.IndexFunc(s.holders, func(h holder) bool { return h.Token == o.Token })
	switch {
	case o.Outcome == Granted:
		s.holders = slices.DeleteFunc(s.holders, func(h holder) bool { return h.proofs == 0 && o.end.at >= h.until })
		legal = fits(s.holders, o.slots()) && o.Token > s.highest && known.previous == s.highest
		s.holders, s.highest = append(s.holders, holder{tenure{o, o.call.at + o.Lease}, known.proofs}), o.Token
		return legal
	case i < 0:
		return o.Outcome == NotCurrent || o.Outcome == RecordedLate || o.Outcome == Unknown
	case o.Outcome == NotCurrent, o.Outcome == RecordedLate:
		return o.end.at >= s.holders[i].until
	case o.Outcome == Renewed:
		s.holders[i].until = max(s.holders[i].until, o.call.at+o.Lease)
		s.holders[i].proofs--
	default: // a release
		s.holders = slices.Delete(s.holders, i, i+1)
	}
	return true
}

// checkTimeout limits the search for each key, in real time.
const checkTimeout = time.Minute

// CheckModel checks that the operations on each key are linearizable. It returns an error for the
// first key where they are not, or where the search takes too long.
func CheckModel(operations []Operation) error {
	keys := map[string][]porcupine.Operation{}
	for i := range operations {
		o := &operations[i]
		if o.acquire() && o.Outcome != Granted || o.Outcome == Busy || o.Outcome == Unknown && o.renewal() {
			continue // legal at any time and without effect, but each would multiply the search
		}
		call, end := o.call.seq, o.end.seq
		if o.slots() > 1 { // others may have entered since an earlier attempt got the grant
			call = o.claim.first.seq
		}
		if o.Outcome == Unknown {
			o.end.at = math.MaxInt64
			end = math.MaxInt64
		}
		keys[o.Key] = append(keys[o.Key], porcupine.Operation{
			ClientId: o.Client, Input: o, Call: call, Return: end,
		})
	}
	for key, history := range keys {
		addHindsight(history)
		switch porcupine.CheckOperationsTimeout(lockModel, history, checkTimeout) {
		case porcupine.Illegal:
			return fmt.Errorf("the operations on %s are not linearizable", key)
		case porcupine.Unknown:
			return fmt.Errorf("the operations on %s could not be checked in %v", key, checkTimeout)
		}
	}
	return nil
}

// addHindsight sets the output of each operation. Grants are only legal in the order of their tokens,
// but the search would try every subset of the waiters after an outage to find that out.
func addHindsight(history []porcupine.Operation) {
	tokens, proofs := []uint64{0}, map[uint64]int{}
	for _, h := range history {
		switch o := h.Input.(*Operation); o.Outcome {
		case Granted:
			tokens = append(tokens, o.Token)
		case Renewed, Released:
			proofs[o.Token]++
		}
	}
	slices.Sort(tokens)
	for i, h := range history {
		token := h.Input.(*Operation).Token
		at, _ := slices.BinarySearch(tokens, token)
		history[i].Output = hindsight{tokens[max(at, 1)-1], proofs[token]}
	}
}
