//go:build e2e

package released_test

import (
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// lead makes a node the leader.
func (all servers) lead(t testing.TB, i int) {
	testenv.Await(t, all[i].ID+" to lead", func() bool {
		all.operate(t, testenv.Program(t), "members", "transfer-leader", all[i].ID)
		return all[i].LeaderAddr() == all[i].Addr && all[i].Ready()
	})
}
