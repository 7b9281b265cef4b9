package diagnosis

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/config/facts"
	"github.com/ticketing-io/ticketing/core/config/revision"
	"github.com/ticketing-io/ticketing/core/replica"
)

// warningsOf returns the warnings about some members.
func warningsOf(nodes ...nodeFacts) []apitypes.Notice {
	s := Server{Ready: true, Members: make([]replica.MemberState, len(nodes))}
	for i, n := range nodes {
		s.Members[i].ID, s.Members[i].Facts = n.id, n.Facts
	}
	return s.Findings().Health().Warnings
}

func TestNodesThatAreBehind(t *testing.T) {
	first, second := &revision.Revision{Number: 1, ID: "one"}, &revision.Revision{Number: 2, ID: "two"}
	diverged := &revision.Revision{Number: 2, ID: "other"}
	const behind = "node %s is behind: it has revision %s of the bundle, and node b has 2 (two)"
	for name, test := range map[string]struct {
		revisions []*revision.Revision // of the nodes a, b and c
		want      []string
	}{
		"no bundle":    {[]*revision.Revision{nil, nil}, nil},
		"all the same": {[]*revision.Revision{second, second, second}, nil},
		"older or none": {[]*revision.Revision{first, second, nil},
			[]string{fmt.Sprintf(behind, "a", "1 (one)"), fmt.Sprintf(behind, "c", "none")}},
		"two copies": {[]*revision.Revision{second, diverged},
			[]string{"nodes a and b have files from different copies of the bundle: revisions 2 (two) and 2 (other)"}},
	} {
		var nodes []nodeFacts
		for i, r := range test.revisions {
			nodes = append(nodes, nodeFacts{string(rune('a' + i)), &facts.Facts{Revision: r}})
		}
		var got []string
		for _, w := range warningsOf(nodes...) {
			got = append(got, w.Message)
		}
		if !slices.Equal(got, test.want) {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}

// Pods refuse "ticketing apply".
func TestAPodThatIsBehindNeedsKubectl(t *testing.T) {
	warnings := warningsOf([]nodeFacts{
		{"a", &facts.Facts{Revision: &revision.Revision{Number: 1, ID: "one"}}},
		{"b", &facts.Facts{Revision: &revision.Revision{Number: 2, ID: "two"}, InPod: true}},
	}...)
	if len(warnings) != 1 || !strings.Contains(warnings[0].Hint, "kubectl apply -k and restart.sh") {
		t.Errorf("got %+v", warnings)
	}
}
