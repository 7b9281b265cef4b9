package follow

import (
	"encoding/json"
	"fmt"
	"os"
	"testing"
)

// The other libraries pass the same cases.
func TestOnlyTheClusterInUseGivesNewAddresses(t *testing.T) {
	text, err := os.ReadFile("../../../clients/testdata/newcomers.json")
	if err != nil {
		t.Fatal(err)
	}
	var cases []struct {
		Name, Followed, Shown         string
		Serves, Single, Listed, Taken bool
	}
	if err := json.Unmarshal(text, &cases); err != nil {
		t.Fatal(err)
	}
	parse := func(text string) (id Identity) {
		fmt.Sscanf(text, "%x-%x-%d", &id.Origin, &id.Life, &id.Generation) // an empty text is none
		return id
	}
	for _, c := range cases {
		inUse := InUse{Identity: parse(c.Followed), Serves: c.Serves}
		objection := inUse.Objection(Newcomer{Identity: parse(c.Shown), IsSingle: c.Single, IsListed: c.Listed})
		if (objection == "") != c.Taken {
			t.Errorf("%s: objection %q", c.Name, objection)
		}
	}
}
