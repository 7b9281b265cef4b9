package rollout

import (
	"reflect"
	"testing"

	"github.com/ticketing-io/ticketing/core/config/revision"
)

func TestPreferringANodeOverrulesAConflictingCopy(t *testing.T) {
	first := revision.First()
	preferred, other := first.Next(), first.Next().Next()
	nodes := describingPair{{has: preferred, describes: preferred}, {has: other, describes: other}}
	f, err := Fetch{Source: nodes, Members: pairMembers, Prefer: "a"}.Run(t.Context())
	if err != nil || f.Revision.ID != preferred.ID || !reflect.DeepEqual(f.Overruled, [][]byte{other.Encode()}) {
		t.Errorf("got %+v, %v", f, err)
	}
}

func TestFetchReplacesAKnownDescriptionThatIsOutdated(t *testing.T) {
	first := revision.First()
	second := first.Next()
	nodes := describingPair{{has: first, describes: first}, {has: second, describes: second}}
	f, err := Fetch{Source: nodes, Members: pairMembers, Known: &Fetched{Revision: first}}.Run(t.Context())
	if err != nil || f.Revision.ID != second.ID {
		t.Errorf("got %+v, %v", f, err)
	}
}
