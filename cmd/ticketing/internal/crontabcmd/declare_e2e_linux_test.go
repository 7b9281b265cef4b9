//go:build e2e

package crontabcmd

import (
	"slices"
	"testing"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
)

// Both unwrap and wrap --lock declare a file twice in a row. With a fast disk, the two declarations are less than a millisecond apart.
func TestADeclarationWithdrawsAJobThatWasJustDeclared(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t, "--data-dir", t.TempDir())
	broker, err := client.New(client.Config{Addrs: []string{s.Addr}})
	clitest.NoErrors(t, err)
	defer broker.Close()

	for round := range 30 {
		_, err := declareJobs(t.Context(), broker, "crontab", []declaredJob{{Key: "k", Schedule: "@daily", Zone: "UTC"}})
		clitest.NoErrors(t, err)
		withdrawn, err := declareJobs(t.Context(), broker, "crontab", nil)
		clitest.NoErrors(t, err)
		if !slices.Equal(withdrawn, []string{"k"}) {
			t.Fatalf("round %d: withdrew %q, want k", round, withdrawn)
		}
	}
}
