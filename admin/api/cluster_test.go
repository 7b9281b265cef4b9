package api

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/core/replica"
)

func TestAMemberSaysThatThisNodeWasRemoved(t *testing.T) {
	for _, says := range []bool{true, false} {
		a := &clusterRoutes{Common: &Common{Node: factsNode{members: []replica.MemberState{{SaysRemoved: says}}}}}
		text, err := json.Marshal(a.members())
		if err != nil || strings.Contains(string(text), `"says_removed":true`) != says {
			t.Errorf("%t: got %s, %v", says, text, err)
		}
	}
}
