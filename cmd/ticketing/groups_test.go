package main

import (
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
)

func TestAGroupWithoutASubcommandLists(t *testing.T) {
	clitest.WithCluster(t, allCommands, func(t *testing.T, f *clitest.FakeCluster) {
		f.Node("a").Answers["/keys?contended=1&limit=500&q="] = map[string]int{"total": 7}
		if r := f.Run("locks", "--contended", "--node", "a.example:5226"); !strings.Contains(r.Stdout, "0 of 7 keys") {
			t.Errorf("got %v", r)
		}
	})
}
