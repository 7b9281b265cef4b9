package replica

import "sync"

// diskMutex is a mutex that may be held during a write. A goroutine that waits for a sync.Mutex stops the
// clock of testing/synctest, so a slow write in a simulation would never end.
type diskMutex struct {
	once sync.Once
	held chan struct{}
}

func (m *diskMutex) Lock() {
	m.once.Do(func() { m.held = make(chan struct{}, 1) })
	m.held <- struct{}{}
}

func (m *diskMutex) Unlock() { <-m.held }
