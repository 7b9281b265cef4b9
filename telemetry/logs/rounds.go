package logs

import (
	"sync"
	"time"
)

// roundInterval is the shortest time between two rounds of logging.
const roundInterval = time.Second

// rounds writes to the log from its own goroutine, for callers that hold the service's lock.
type rounds struct {
	wake chan struct{} // capacity 1: a round is due
	stop chan struct{}
	once sync.Once
	wg   sync.WaitGroup
}

// start calls write for each round.
func (r *rounds) start(write func()) {
	r.wake, r.stop = make(chan struct{}, 1), make(chan struct{})
	r.wg.Go(func() {
		defer write()
		for {
			select {
			case <-r.wake:
			case <-r.stop:
				return
			}
			write()
			select {
			case <-time.After(roundInterval):
			case <-r.stop:
				return
			}
		}
	})
}

// request asks for a round. It does not block.
func (r *rounds) request() {
	select {
	case r.wake <- struct{}{}:
	default:
	}
}

// Close logs what remains and stops the goroutine.
func (r *rounds) Close() {
	r.once.Do(func() { close(r.stop) })
	r.wg.Wait()
}
