package api

import (
	"bytes"
	"context"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ticketing-io/ticketing/admin/answer"
)

const (
	// maxReads is how many reads compute their answers at a time.
	maxReads = 2
	// maxWaitingReads is how many more wait for a place. A browser sends six requests at a time, so 20 fit.
	maxWaitingReads = 128
	// maxReadWait is how long a read waits. The console, the commands and a forwarding node give up after 20 s.
	maxReadWait = 15 * time.Second
	// maxUnsentBytes limits the large answers that their clients haven't received yet.
	maxUnsentBytes = 64 << 20
	// smallAnswerBytes is the size up to which an answer is always sent. The limit of connections bounds those.
	smallAnswerBytes = 64 << 10
)

// errBusy doesn't have the status 503, which would make proxies and consoles turn to another node.
var errBusy = &answer.Problem{
	Status: http.StatusTooManyRequests, Code: answer.TooMany, Message: "the server is busy with other queries",
	Hint: "Try again in a few seconds. If this lasts, close some consoles or choose a shorter time range.",
}

// readLimit bounds the memory of all reads together: of those that compute an answer, and of the answers on their way.
type readLimit struct {
	places  chan struct{} // has an element for each read that computes
	waiting atomic.Int64

	mu     sync.Mutex
	unsent int // bytes
}

func newReadLimit() *readLimit { return &readLimit{places: make(chan struct{}, maxReads)} }

// serve runs a handler once a place is free, and sends its answer after it has left that place.
func (l *readLimit) serve(w http.ResponseWriter, r *http.Request, handle handler) error {
	kept := &keptAnswer{header: w.Header(), status: http.StatusOK}
	if err := l.compute(kept, r, handle); err != nil {
		return err
	}
	return l.send(w, kept)
}

func (l *readLimit) compute(w http.ResponseWriter, r *http.Request, handle handler) error {
	p := &place{limit: l, deadline: time.Now().Add(maxReadWait)}
	if err := p.take(r.Context()); err != nil {
		return err
	}
	defer p.leave()
	return handle(w, r.WithContext(context.WithValue(r.Context(), placeKey{}, p)))
}

func (l *readLimit) send(w http.ResponseWriter, kept *keptAnswer) error {
	if size := kept.body.Len(); size > smallAnswerBytes {
		if err := l.addUnsent(size); err != nil {
			return err
		}
		defer l.removeUnsent(size)
	}
	w.WriteHeader(kept.status)
	_, err := w.Write(kept.body.Bytes())
	return ignored(err)
}

// addUnsent accepts a single answer of any size, which could otherwise never be sent.
func (l *readLimit) addUnsent(size int) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.unsent > 0 && l.unsent+size > maxUnsentBytes {
		return errBusy
	}
	l.unsent += size
	return nil
}

func (l *readLimit) removeUnsent(size int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.unsent -= size
}

// place is one read's place in the limit. Only the goroutine of the request uses it.
type place struct {
	limit    *readLimit
	deadline time.Time // for all its waits
	isTaken  bool
}

type placeKey struct{}

// take waits for the place, in the order of arrival.
func (p *place) take(ctx context.Context) error {
	select {
	case p.limit.places <- struct{}{}:
		p.isTaken = true
		return nil
	default:
	}

	waiting := p.limit.waiting.Add(1)
	defer p.limit.waiting.Add(-1)
	if waiting > maxWaitingReads {
		return errBusy
	}
	ctx, cancel := context.WithDeadline(ctx, p.deadline)
	defer cancel()
	select {
	case p.limit.places <- struct{}{}:
		p.isTaken = true
		return nil
	case <-ctx.Done():
		return errBusy
	}
}

func (p *place) leave() {
	if p.isTaken {
		p.isTaken = false
		<-p.limit.places
	}
}

// withoutPlace lets other reads have the place of a request while it waits for other nodes. Otherwise two nodes that
// ask each other would wait for each other's places. After an error, the handler must return.
func withoutPlace(ctx context.Context, wait func()) error {
	p, isLimited := ctx.Value(placeKey{}).(*place)
	if !isLimited {
		wait()
		return nil
	}
	p.leave()
	wait()
	return p.take(ctx)
}

// keptAnswer is a response in memory.
type keptAnswer struct {
	header http.Header
	status int
	body   bytes.Buffer
}

// Header returns the header of the real response.
func (k *keptAnswer) Header() http.Header { return k.header }

// WriteHeader keeps the status.
func (k *keptAnswer) WriteHeader(status int) { k.status = status }

// Write keeps a part of the body.
func (k *keptAnswer) Write(data []byte) (int, error) { return k.body.Write(data) }
