package diagnosis

import (
	"maps"
	"testing"

	"github.com/ticketing-io/ticketing/admin/history"
)

func TestOneProgramsEventsOnNamedKeysShareAPlace(t *testing.T) {
	var list []*history.Event
	for client, keys := range map[string][]string{
		"web-1 planner": {"replan.leeds", "replan.york", "replan.hull"},
		"web-1 shop":    {"cart:1", "order:1", "stock:1"},
		"web-1 billing": {"rates.eur", "rates.usd"},
	} {
		for _, key := range keys {
			e := new(history.Event)
			e.Key = key
			e.Client = client
			list = append(list, e)
		}
	}
	v := review{past: &Past{}}
	got := map[string]int{}
	for place, own := range v.bySharedPattern(list) {
		got[place] = len(own)
	}
	want := map[string]int{"replan.*": 3, "cart:*": 1, "order:*": 1, "stock:*": 1, "rates.eur": 1, "rates.usd": 1}
	if !maps.Equal(got, want) {
		t.Errorf("got %v", got)
	}
}
