package coretest

import (
	"math/rand/v2"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/replica"
)

// rpcKind is a kind of request between nodes.
type rpcKind int

const (
	heartbeatRPC rpcKind = iota
	appendRPC
	preVoteRPC
	voteRPC
	timeoutNowRPC
	snapshotRPC
	statusRPC
	rpcKinds
)

func kindOf(request any) rpcKind {
	switch r := request.(type) {
	case *raft.AppendEntriesRequest:
		if replica.IsHeartbeat(r) {
			return heartbeatRPC
		}
		return appendRPC
	case *raft.RequestPreVoteRequest:
		return preVoteRPC
	case *raft.RequestVoteRequest:
		return voteRPC
	case *raft.TimeoutNowRequest:
		return timeoutNowRPC
	case *raft.InstallSnapshotRequest:
		return snapshotRPC
	}
	return statusRPC
}

// mishap is what goes wrong with one call. A reply can't arrive twice, because it belongs to the connection
// of its request.
type mishap struct {
	kind  mishapKind
	delay time.Duration
}

type mishapKind string

const (
	lostRequest     mishapKind = "lost requests"       // the connection breaks after the delay
	lostReply       mishapKind = "lost replies"        // the same, but the request has arrived
	lateRequest     mishapKind = "late requests"       // the connection breaks, and the request arrives after the delay
	lateReply       mishapKind = "late replies"        // by the delay
	repeatedRequest mishapKind = "duplicated requests" // the call succeeds, and a copy arrives after the delay
)

var mishapKinds = []mishapKind{lostRequest, lostReply, lateRequest, lateReply, repeatedRequest}

// mishaps decides about each call. The network calls it with its lock held.
type mishaps func(to string, request any) mishap

// maxMishapRates are the highest probabilities of a mishap. They are higher for rarer requests.
var maxMishapRates = [rpcKinds]float64{
	heartbeatRPC: 0.01, appendRPC: 0.15, preVoteRPC: 0.3, voteRPC: 0.3, timeoutNowRPC: 0.8, snapshotRPC: 0.8, statusRPC: 0.2,
}

// randomMishaps returns mishaps at random rates. It spares some kinds of requests, because one fault can
// hide another.
func randomMishaps(random *rand.Rand) mishaps {
	rates := randomRates(random, maxMishapRates[:])
	return func(_ string, request any) mishap {
		if random.Float64() >= rates[kindOf(request)] {
			return mishap{}
		}
		return mishap{pick(random, mishapKinds), anyScale(random, 8*time.Second)}
	}
}

// randomRates returns rates up to the given ones. A third of them are 0.
func randomRates(random *rand.Rand, most []float64) []float64 {
	rates := make([]float64, len(most))
	for i := range rates {
		if random.IntN(3) > 0 {
			rates[i] = most[i] * random.Float64()
		}
	}
	return rates
}

func pick[T any](random *rand.Rand, list []T) T { return list[random.IntN(len(list))] }

func upTo(random *rand.Rand, d time.Duration) time.Duration {
	return time.Duration(random.Int64N(int64(d) + 1))
}

// anyScale returns a duration up to d. A thousandth of d is as likely as half of it.
func anyScale(random *rand.Rand, d time.Duration) time.Duration {
	return upTo(random, d>>random.IntN(11))
}

// setMishaps sets what goes wrong with calls; nil for nothing. Heal doesn't undo it.
func (n *Network) setMishaps(m mishaps) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.mishaps = m
}

func (n *Network) mishapOf(to string, request any) (m mishap) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.mishaps != nil {
		m = n.mishaps(to, request)
	}
	if m.kind != "" {
		n.events.count(string(m.kind))
	}
	return m
}
