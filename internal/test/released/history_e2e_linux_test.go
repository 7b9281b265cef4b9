//go:build e2e

package released_test

import (
	"sync"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// pileUp lets three clients wait in vain for a key that reindex holds.
func (all servers) pileUp(t *testing.T, key string) {
	acquire := func(name string, wait time.Duration) error {
		config := client.Config{Name: name}
		for _, n := range all {
			config.Addrs = append(config.Addrs, n.Addr)
		}
		broker, err := client.New(config)
		if err != nil {
			return err
		}
		t.Cleanup(func() { broker.Close() })
		// A slow connection would use up part of the wait, and the client would cancel before the server times out.
		if err = broker.WaitReady(t.Context()); err != nil {
			return err
		}
		_, err = broker.Acquire(t.Context(), key, wait, 250*time.Second, 0)
		return err
	}
	check(t, acquire("reindex", testenv.Patience))
	var waiters sync.WaitGroup
	for _, name := range []string{"a", "b", "c"} {
		waiters.Go(func() {
			if acquire(name, 3*time.Second) == nil {
				t.Errorf("%s got %s", name, key)
			}
		})
	}
	waiters.Wait()
}

// lead makes a node the leader.
func (all servers) lead(t testing.TB, i int) {
	testenv.Await(t, all[i].ID+" to lead", func() bool {
		all.operate(t, testenv.Program(t), "members", "transfer-leader", all[i].ID)
		return all[i].LeaderAddr() == all[i].Addr && all[i].Ready()
	})
}
