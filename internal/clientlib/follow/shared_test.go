package follow

import (
	"encoding/json"
	"fmt"
	"os"
	"testing"
	"time"
)

func TestTheCasesOfAllLibraries(t *testing.T) {
	var table struct {
		Identities map[string]string
		Cases      map[string][]struct {
			At               int
			Serving          map[string]string
			Ages             map[string]int
			Follows, Acquire string
			Conflict         bool
		}
	}
	data, err := os.ReadFile("../../../clients/testdata/identities.json")
	if err == nil {
		err = json.Unmarshal(data, &table)
	}
	if err != nil || len(table.Cases) == 0 {
		t.Fatalf("no cases: %v", err)
	}
	identity := func(name string) (id Identity) {
		fmt.Sscanf(table.Identities[name], "%x-%x-%d", &id.Origin, &id.Life, &id.Generation) // "none" stays zero
		return id
	}
	blocks := map[string]Block{"other_cluster": Waiting, "not_cluster": Conflict}

	for name, steps := range table.Cases {
		var state State
		for _, s := range steps {
			now := time.Duration(s.At) * time.Second
			var seen []Sighting
			for addr, id := range s.Serving {
				age := time.Duration(s.Ages[addr]) * time.Second
				seen = append(seen, Sighting{Identity: identity(id), Addr: addr, Listed: true, Age: age, AgeAt: now})
			}
			d, _ := state.Decide(seen, 3, true, now)
			want := blocks[s.Acquire]
			if s.Conflict {
				want = Conflict
			}
			isRight := d.Block == want && d.Lasting == (s.Acquire == "not_cluster")
			if !isRight || state.Followed().String() != table.Identities[s.Follows] {
				t.Errorf("%s: %+v: got %+v, and follows %s", name, s, d, state.Followed())
			}
		}
	}
}
