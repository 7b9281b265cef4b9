package server

import (
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/local"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/test/race"
)

var seedFlag = flag.Uint64("seed", 0, "replay the random test with this seed")

// recordingService is the real service. It records the grants, and which of them were
// released as undelivered.
type recordingService struct {
	*service.Service
	service.NopObserver
	mu         sync.Mutex
	granted    map[uint64]string // key by token
	abandoned  map[uint64]string // key by token
	twice      []uint64          // tokens that were abandoned more than once
	unanswered int               // decided acquires whose reply is neither written nor dropped
}

func (f *recordingService) AcquireDecided(e *service.AcquireEvent) (answered func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if e.Result == service.AcquireGranted {
		f.granted[e.Token] = e.Key
	}
	f.unanswered++
	return func() {
		f.mu.Lock()
		defer f.mu.Unlock()
		f.unanswered--
	}
}

func (f *recordingService) Abandon(key string, token uint64) {
	f.mu.Lock()
	if _, ok := f.abandoned[token]; ok {
		f.twice = append(f.twice, token)
	}
	f.abandoned[token] = key
	f.mu.Unlock()
	f.Service.Abandon(key, token)
}

// Every grant is either part of a write or released as undelivered, never both. Clients,
// operators and the shutdown act at random.
func TestEveryGrantIsWrittenOrReleased(t *testing.T) {
	seeds := race.Fewer(60, 20)
	if testing.Short() {
		seeds = 10
	}
	first := rand.Uint64()
	if *seedFlag != 0 {
		first, seeds = *seedFlag, 1
	}
	undelivered := 0
	for i := range seeds {
		seed := first + uint64(i)
		t.Run(fmt.Sprintf("seed=%d", seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { undelivered += runRandomSchedule(t, seed) })
		})
	}
	if undelivered == 0 && seeds > 1 {
		t.Error("no grant was undelivered, so the test checked nothing")
	}
}

// There are few keys, so most acquires wait. There are few owners, so a cancel often
// matches several acquires.
const clientCount, keyCount, ownerCount, stepCount = 6, 4, 3, 400

// runRandomSchedule runs one random schedule and returns the number of undelivered grants.
func runRandomSchedule(t *testing.T, seed uint64) (undelivered int) {
	rng := rand.New(rand.NewPCG(seed, 0))
	svc := &recordingService{granted: make(map[uint64]string), abandoned: make(map[uint64]string)}
	svc.Service = service.New(local.New(1), service.Config{Limits: service.DefaultLimits(), Observer: svc})
	t.Cleanup(svc.Close)
	w := newTestServerWith(t, svc, Config{})
	var all []*client
	connected := make([]*client, clientCount)
	for range stepCount {
		i := rng.IntN(clientCount)
		c := connected[i]
		if c == nil {
			c = w.connect()
			connected[i], all = c, append(all, c)
		}
		if !randomClientStep(c, rng) {
			connected[i] = nil
		}
		if rng.IntN(10) == 0 {
			randomOperatorStep(w.server, svc.Service, rng)
		}
		if rng.IntN(3) == 0 {
			synctest.Wait()
		}
		if rng.IntN(10) == 0 {
			time.Sleep(time.Duration(rng.IntN(1500)) * time.Millisecond)
		}
	}
	if rng.IntN(2) == 0 {
		svc.Drain()
	}
	w.shutdown(time.Duration(rng.IntN(8000)) * time.Millisecond)
	synctest.Wait()

	written := make(map[uint64]string)
	for _, c := range all {
		for _, r := range replies(t, afterHandshake(t, c.end.peer.allOffered())) {
			if r.Op == wire.OpAcquire {
				written[r.Token] = r.Text
			}
		}
	}
	svc.mu.Lock()
	defer svc.mu.Unlock()
	for token, key := range svc.granted {
		_, isWritten := written[token]
		_, undelivered := svc.abandoned[token]
		if isWritten == undelivered {
			t.Errorf("grant %d of %s: written %v, released %v, want exactly one", token, key, isWritten, undelivered)
		}
	}
	for _, token := range slices.Sorted(maps.Keys(written)) {
		if svc.granted[token] != written[token] {
			t.Errorf("a write contains grant %d of %q, but its key is %q", token, written[token], svc.granted[token])
		}
	}
	for token, key := range svc.abandoned {
		if svc.granted[token] != key {
			t.Errorf("released grant %d of %q, but its key is %q", token, key, svc.granted[token])
		}
	}
	if svc.unanswered != 0 {
		t.Errorf("the service was not notified of the end of %d replies", svc.unanswered)
	}
	if len(svc.twice) > 0 {
		t.Errorf("released twice: %v", svc.twice)
	}
	if waiters := svc.Stats().Waiters; waiters != 0 {
		t.Errorf("got %d waiters, want 0", waiters)
	}
	return len(svc.abandoned)
}

// randomOperatorStep does one thing that an operator can do.
func randomOperatorStep(s *Server, locks *service.Service, rng *rand.Rand) {
	key := locks.Key(fmt.Sprint("key-", rng.IntN(keyCount)))
	switch n := rng.IntN(20); {
	case n < 8:
		locks.ForceRelease(key.Key, key.Token, func(bool, error) {})
	case n < 14:
		if queue, _ := locks.Queue(key.Key, 0, 3); len(queue) > 0 {
			locks.DropWaiter(key.Key, queue[len(queue)-1].ID)
		}
	case n < 19:
		if open := s.OpenConnections(); len(open) > 0 {
			s.CloseConnection(open[rng.IntN(len(open))].ID)
		}
	default: // removes the token of all sessions, and restores it
		s.SetTokens(tokensOf("other"))
		s.SetTokens(nil)
	}
}

// afterHandshake removes the challenge and the ready frame.
func afterHandshake(t *testing.T, data []byte) []byte {
	t.Helper()
	head := len("SHA-256 ") + wire.NonceLen + len("\n\n")
	if len(data) < head {
		t.Fatalf("incomplete handshake %q", data)
	}
	return data[head:]
}

// randomClientStep does one thing that a client can do. It returns false if the client has
// closed the connection.
func randomClientStep(c *client, rng *rand.Rand) bool {
	key := fmt.Sprint("key-", rng.IntN(keyCount))
	switch n := rng.IntN(100); {
	case n < 50: // an error means that the connection has already ended
		_, err := c.end.Write([]byte(acquire(key, byte(rng.IntN(6)), byte(1+rng.IntN(3)), rng.Uint64N(ownerCount))))
		return err == nil
	case n < 58:
		c.end.Write([]byte(cancel(key, rng.Uint64N(ownerCount))))
	case n < 68: // renews and releases the grants among the unread replies
		for _, r := range lastReplies(c) {
			if r.Op == wire.OpAcquire {
				c.end.Write([]byte(renew(r.Text, r.Token, 2) + release(r.Text, r.Token)))
			}
		}
	case n < 80:
		c.end.setWindow(rng.IntN(100))
	case n < 90:
		c.end.setWindow(defaultWindow)
	case n < 92:
		c.end.CloseWrite()
	case n < 95:
		c.end.Reset()
		return false
	case n < 98:
		c.end.Close()
		return false
	default:
		c.end.Write([]byte("Z"))
	}
	return true
}

// lastReplies returns the complete replies in the unread input.
func lastReplies(c *client) (all []wire.Reply) {
	c.end.SetReadDeadline(time.Now())
	defer c.end.SetReadDeadline(time.Time{})
	var d wire.ReplyDecoder
	c.end.link.mu.Lock()
	data := c.end.inbox
	c.end.inbox = nil
	c.end.link.cond.Broadcast()
	c.end.link.mu.Unlock()
	d.Feed(data)
	for r, ok := d.Next(); ok; r, ok = d.Next() {
		all = append(all, r)
	}
	return all
}
