package coretest

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"
)

// keyState is the state of one key: its current grant, if any, and the greatest token so far.
type keyState struct {
	token   uint64        // 0 if the key is free
	until   time.Duration // earliest end of the lease
	highest uint64
}

// lockModel specifies a lock for porcupine, one key at a time.
//
// Leases end in the machine's time, which clients can't see. But that time never runs ahead of real
// time, and a lease begins after the client sent its acquire. So a lease can't have ended before
// that moment plus its length. Later, it may or may not have ended, and the model accepts both.
//
// An operation with an unknown outcome can take effect at any time after its call, or never, so its
// end is set to infinity. An unknown release frees the key. Unknown acquires and renewals change
// nothing here: they could only forbid outcomes that are legal without them.
var lockModel = porcupine.Model{
	Init: func() any { return keyState{} },
	Step: func(state, input, previous any) (bool, any) {
		s, o := state.(keyState), input.(*Operation)
		mayHaveEnded := s.token == 0 || o.end.at >= s.until
		switch o.Outcome {
		case Granted:
			return mayHaveEnded && o.Token > s.highest && previous == any(s.highest), keyState{o.Token, o.call.at + o.Lease, o.Token}
		case Released:
			return s.token == o.Token, keyState{highest: s.highest}
		case Renewed:
			return s.token == o.Token, keyState{s.token, max(s.until, o.call.at+o.Lease), s.highest}
		case NotCurrent:
			return s.token != o.Token || mayHaveEnded, s
		case Unknown:
			if !o.acquire() && !o.renewal() && s.token == o.Token {
				s.token = 0
			}
		}
		return true, s
	},
	DescribeOperation: func(input, _ any) string { return input.(*Operation).String() },
}

// checkTimeout limits the search for each key, in real time.
const checkTimeout = time.Minute

// CheckModel checks that the operations on each key are linearizable. It returns an error for the
// first key where they are not, or where the search takes too long.
func CheckModel(operations []Operation) error {
	keys := map[string][]porcupine.Operation{}
	for i := range operations {
		o := &operations[i]
		if o.Outcome == TimedOut || o.Outcome == Busy || o.Outcome == Unknown && (o.acquire() || o.renewal()) {
			continue // legal at any time and without effect, but each would multiply the search
		}
		end := o.end.seq
		if o.Outcome == Unknown {
			o.end.at = math.MaxInt64
			end = math.MaxInt64
		}
		keys[o.Key] = append(keys[o.Key], porcupine.Operation{
			ClientId: o.Client, Input: o, Call: o.call.seq, Return: end,
		})
	}
	for key, history := range keys {
		chainGrants(history)
		switch porcupine.CheckOperationsTimeout(lockModel, history, checkTimeout) {
		case porcupine.Illegal:
			return fmt.Errorf("the operations on %s are not linearizable", key)
		case porcupine.Unknown:
			return fmt.Errorf("the operations on %s could not be checked in %v", key, checkTimeout)
		}
	}
	return nil
}

// chainGrants sets the output of each grant to the next lower token that was granted. No other order is legal,
// but the search would try every subset of the waiters after an outage to find that out.
func chainGrants(history []porcupine.Operation) {
	tokens := []uint64{0}
	for _, h := range history {
		if o := h.Input.(*Operation); o.Outcome == Granted {
			tokens = append(tokens, o.Token)
		}
	}
	slices.Sort(tokens)
	for i, h := range history {
		at, _ := slices.BinarySearch(tokens, h.Input.(*Operation).Token)
		history[i].Output = tokens[max(at, 1)-1]
	}
}
