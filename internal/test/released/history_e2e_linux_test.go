//go:build e2e

package released_test

import (
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/internal/test/released"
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

func TestHistoryIsCopiedToAndFromANodeOf030(t *testing.T) {
	t.Parallel()
	all, current := newCluster(t, t.TempDir()), testenv.Program(t)
	launch(all[0], current)
	all[1:].start(released.Program(t, released.V0_3))
	const holder = "(holder at that time: reindex)"
	const sentence = "reindex held new for at least "

	all.lead(t, 0)
	all.pileUp(t, "new")
	all.awaitAdmin(t, sentence, "history")

	all.lead(t, 1)
	all.pileUp(t, "old")
	out := all.awaitAdmin(t, holder, "history", "new", "--since", "10m", "--until", "1ms")
	if !strings.Contains(out, "older than 0.4.0") || strings.Contains(out, "  pile-up  ") {
		t.Errorf("from 0.3.0: %s", out)
	}
	all.awaitAdmin(t, "waits ended", "profile", "--since", "10m", "--until", "1ms")

	all.lead(t, 0)
	out = all.awaitAdmin(t, " 3 timed out", "history", "old")
	if strings.Contains(out, "because") || strings.Count(strings.Join(strings.Fields(out), " "), holder) != 3 {
		t.Errorf("the waits that 0.3.0 recorded must have their holder, but no cause: %s", out)
	}
	all.awaitAdmin(t, ", and 3 waited; 3 timed out", "history", "new")
}
