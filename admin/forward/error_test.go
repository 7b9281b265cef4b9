package forward

import (
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/core/replica"
)

func TestASlowElectionKeepsTheCodeForNoLeader(t *testing.T) {
	p := noLeader(node.State{Clustered: true, ID: "a", Reason: "any words", ReasonCode: replica.ReasonSlowElection})
	if p.Code != answer.NoLeader || !strings.Contains(p.Hint, "slow disk") {
		t.Errorf("got %+v", p)
	}
}
