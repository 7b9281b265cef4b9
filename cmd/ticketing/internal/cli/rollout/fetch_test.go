package rollout

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/config/revision"
	"github.com/ticketing-io/ticketing/deploy/bundle/description"
)

// describingNode is a node of a Source.
type describingNode struct {
	has, describes revision.Revision
	taken          int
	credentials    *revision.Revision
	unconfirmed    string
	err            error
}

// describingPair is a Source with the nodes a and b.
type describingPair [2]describingNode

var pairMembers = []config.Member{{ID: "a"}, {ID: "b"}}

func (p describingPair) State(_ context.Context, id string) (apitypes.Bundle, error) {
	n := p[id[0]-'a']
	state := apitypes.Bundle{Node: id, Revision: &n.has, TakenRevision: n.taken, Unconfirmed: n.unconfirmed}
	if n.credentials != nil {
		state.Taken = n.credentials.Encode()
	}
	return state, n.err
}

func (p describingPair) Description(_ context.Context, id string) ([]byte, error) {
	n := p[id[0]-'a']
	if n.describes.IsZero() {
		return nil, errors.New("it has none")
	}
	return description.Description{Revision: n.describes}.Encode()
}

func TestFetchRefusesADescriptionThatANodeIsAheadOf(t *testing.T) {
	first := revision.First()
	second, fork := first.Next(), first.Next()
	at := func(r revision.Revision) describingNode { return describingNode{has: r, describes: r} }
	down := describingNode{err: errors.New("down")}
	withdrawn := describingNode{err: &answer.Problem{Code: answer.Forbidden, Message: "withdrawn"}}

	for want, nodes := range map[string]describingPair{
		"got 2 from b []":                          {at(first), at(second)},
		"got 1 from b []":                          {{has: first}, at(first)},
		"got 1 from a [a node that didn't answer":  {at(first), down},
		"got 1 from a [no node can confirm":        {{has: first, describes: first, unconfirmed: "lost"}, {has: first, unconfirmed: "lost"}},
		"from node b: it has none":                 {at(first), {has: second}},
		"from node b: it describes revision 1":     {at(first), {has: second, describes: first}},
		"node b has the credentials of revision 2": {at(first), {has: first, describes: first, taken: 2}},
		"node a has the credentials of revision 2": {{has: first, describes: first, taken: 2, credentials: &second}, at(first)},
		"conflicting copies":                       {at(second), at(fork)},
		"node b refuses: withdrawn":                {at(first), withdrawn},
		"no node is reachable":                     {down, down},
	} {
		f, err := Fetch{Source: nodes, Members: pairMembers}.Run(t.Context())
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprintf("got %d from %s %v", f.Revision.Number, f.From, f.Warnings)
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s, want %q", got, want)
		}
	}
}

func TestPreferringAnOutdatedNodeUndoesNothing(t *testing.T) {
	first := revision.First()
	second := first.Next()
	nodes := describingPair{{has: first, describes: first}, {has: second, describes: second}}
	f, err := Fetch{Source: nodes, Members: pairMembers, Prefer: "a"}.Run(t.Context())
	if err != nil || f.Revision.ID != second.ID || f.Overruled != nil {
		t.Errorf("got %+v, %v", f, err)
	}
}

func TestEitherSideWinsAForkInTakenCredentials(t *testing.T) {
	first := revision.First()
	second, fork := first.Next(), first.Next()
	nodes := describingPair{{has: second, describes: second}, {has: first, describes: fork, taken: 2, credentials: &fork}}
	_, err := Fetch{Source: nodes, Members: pairMembers}.Run(t.Context())
	if !strings.Contains(fmt.Sprint(err), "conflicting copies") {
		t.Errorf("got %v, want a conflict", err)
	}
	for prefer, want := range map[string]struct{ winner, loser revision.Revision }{"a": {second, fork}, "b": {fork, second}} {
		f, err := Fetch{Source: nodes, Members: pairMembers, Prefer: prefer}.Run(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if f.Revision.ID != want.winner.ID || len(f.Overruled) != 1 || string(f.Overruled[0]) != string(want.loser.Encode()) {
			t.Errorf("preferring %s gives %s, and overrules %s", prefer, f.Revision, f.Overruled)
		}
	}
}

func TestPreferringANodeOverrulesLaterCredentialsOnlyIfTheirFilesAreLost(t *testing.T) {
	first := revision.First()
	second := first.Next()
	behind := describingNode{has: first, describes: first, taken: 2, credentials: &second}
	down := describingNode{err: errors.New("down")}
	f, err := Fetch{Source: describingPair{behind, down}, Members: pairMembers, Prefer: "a"}.Run(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if !reflect.DeepEqual(f.Overruled, [][]byte{second.Encode()}) {
		t.Errorf("it overrules %s", f.Overruled)
	}

	for name, nodes := range map[string]describingPair{
		"b has the files":           {behind, {has: second}},
		"a reports only the number": {{has: first, describes: first, taken: 2}, down},
	} {
		_, err := Fetch{Source: nodes, Members: pairMembers, Prefer: "a"}.Run(t.Context())
		if !strings.Contains(fmt.Sprint(err), "node a has the credentials of revision 2") {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestFetchWithUnusualNodes(t *testing.T) {
	first := revision.First()
	second, fork := first.Next(), first.Next()
	current := describingNode{has: second, describes: second}
	emptied := describingNode{has: second, describes: second, unconfirmed: "lost"}
	for _, test := range []struct {
		name         string
		nodes        describingPair
		prefer, want string
	}{
		{"an unknown preference", describingPair{current, current}, "c", `no node "c"`},
		{"only the overruled node is sure", describingPair{emptied, {has: fork}}, "a", "no node can confirm"},
	} {
		f, err := Fetch{Source: test.nodes, Members: pairMembers, Prefer: test.prefer}.Run(t.Context())
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprintf("got %d %v", f.Revision.Number, f.Warnings)
		}
		if !strings.Contains(got, test.want) {
			t.Errorf("%s: %s, want %q", test.name, got, test.want)
		}
	}
}
