package diagnosis

import (
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/core/replica"
)

func TestOnlyMembersThatAnswerCanHaveOtherRules(t *testing.T) {
	s := Server{State: node.State{ID: "a"}, Members: []replica.MemberState{
		{Member: replica.Member{ID: "a"}, Health: replica.Healthy, Namespaces: "1", Leader: true},
		{Member: replica.Member{ID: "b"}, Health: replica.Healthy, Namespaces: "1"},
		{Member: replica.Member{ID: "c"}, Health: replica.Healthy},
		{Member: replica.Member{ID: "d"}, Health: replica.Unreachable},
	}}
	x := examination{Server: &s}
	x.addDifferentRules()
	h := x.found.Health()
	const want = "node c has different namespace settings from the leader a"
	if len(h.Problems) != 1 || h.State != apitypes.StateDegraded || !strings.HasPrefix(h.Problems[0].Message, want) {
		t.Errorf("got %v", h)
	}
}
