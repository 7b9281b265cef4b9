package runreport

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"
)

const (
	// leaderHeadStart is how long the last known leader may take before the next address is dialed too. It allows for a
	// handshake at a round trip of 400 ms.
	leaderHeadStart = 2 * time.Second
	// shortHeadStart replaces it if the leader is unknown.
	shortHeadStart = 250 * time.Millisecond
	// maxRedials limits the dials of one search to addresses that have led to a follower. Behind a load balancer, they are
	// the only way to the leader.
	maxRedials = 10
	// maxDials limits all dials of a search, whatever the nodes name as their leader.
	maxDials = 64
)

// search looks for the serving node once.
//
// Invariant: an address is dialed again only after it has answered as a follower. So a slow server never gets a second handshake.
type search struct {
	to       *servers
	waiting  []string // not dialed yet; the next one first
	dialed   []string
	inFlight int
	redials  int
	failures map[string]error // by address
}

type dialResult struct {
	addr string
	line *line
	err  error
}

// connect returns a line to the serving node. It usually needs one connection, and two after a change of leader.
func connect(ctx context.Context, to *servers, known cluster) (*line, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	s := &search{to: to, waiting: slices.Clone(to.linker().Addrs()), failures: map[string]error{}}
	rand.Shuffle(len(s.waiting), func(i, j int) { s.waiting[i], s.waiting[j] = s.waiting[j], s.waiting[i] })
	headStart := shortHeadStart
	if s.isConfigured(known.Leader) { // otherwise, the configured addresses may lead to another cluster by now
		s.putFirst(known.Leader)
	}
	if known.Leader != "" {
		headStart = leaderHeadStart
	}

	results := make(chan dialResult, maxDials)
	defer func() { go closeLosers(results, s.inFlight) }()
	for s.dialNext(ctx, results); s.inFlight > 0; {
		select {
		case <-time.After(headStart):
			s.dialNext(ctx, results)
		case r := <-results:
			s.inFlight--
			if r.err == nil {
				return r.line, nil
			}
			s.noteFailure(r)
			s.dialNext(ctx, results)
		}
	}
	return nil, s.err()
}

// closeLosers ends as soon as the cancelled dials have.
func closeLosers(results <-chan dialResult, count int) {
	for range count {
		r := <-results
		r.line.close()
	}
}

func (s *search) dialNext(ctx context.Context, results chan<- dialResult) {
	if len(s.waiting) == 0 || len(s.dialed) == maxDials || ctx.Err() != nil {
		return
	}
	addr := s.waiting[0]
	s.waiting, s.dialed = s.waiting[1:], append(s.dialed, addr)
	s.inFlight++
	go func() {
		l, err := openLine(ctx, s.to, addr)
		results <- dialResult{addr, l, err}
	}()
}

func (s *search) putFirst(addr string) {
	others := slices.DeleteFunc(s.waiting, func(a string) bool { return a == addr })
	s.waiting = slices.Insert(others, 0, addr)
}

func (s *search) noteFailure(r dialResult) {
	s.failures[r.addr] = r.err
	follower, isFollower := errors.AsType[followerError](r.err)
	if !isFollower {
		return
	}

	if !slices.Contains(s.dialed, follower.leader) {
		s.putFirst(follower.leader)
	}
	mayBeBalancer := s.isConfigured(r.addr) && !s.isConfigured(follower.leader)
	if mayBeBalancer && s.redials < maxRedials {
		s.redials++
		s.waiting = append(s.waiting, r.addr)
	}
}

func (s *search) isConfigured(addr string) bool { return slices.Contains(s.to.linker().Addrs(), addr) }

// err names each address with its failure. It is final if one failure is, and no configured address may do better next time.
func (s *search) err() error {
	var texts []string
	anyFinal, anyHope := false, false
	for addr, err := range s.failures {
		texts = append(texts, fmt.Sprintf("%s: %v", addr, err))
		_, isFollower := errors.AsType[followerError](err)
		anyFinal = anyFinal || isFinal(err) && s.isConfigured(addr)
		anyHope = anyHope || !isFinal(err) && !isFollower && s.isConfigured(addr)
	}
	if len(texts) == 0 {
		return context.Canceled // before the first dial
	}

	slices.Sort(texts)
	err := errors.New(strings.Join(texts, "; "))
	if anyFinal && !anyHope {
		return finalError{err}
	}
	return err
}
