package follow

import (
	"strings"
	"testing"
	"time"
)

// The digit in a name is its generation. a2 and twin are two restores of one backup.
var identities = map[string]Identity{
	"a1": {1, 11, 1}, "a2": {1, 12, 2}, "twin": {1, 13, 2}, "a3": {1, 14, 3},
	"b1": {2, 21, 1}, "b9": {2, 29, 9}, "c1": {3, 31, 1}, "none": {},
}

// step is one call of Decide.
type step struct {
	at     int    // in seconds
	seen   string // names of identities; "?" marks an unlisted node, and "..." addresses that may still answer
	block  Block
	target string // empty if nothing may be sent
	news   News
}

func (s step) sightings() (seen []Sighting, complete bool) {
	names, open := strings.CutSuffix(s.seen, "...")
	for name := range strings.FieldsSeq(names) {
		name, unlisted := strings.CutSuffix(name, "?")
		seen = append(seen, Sighting{Identity: identities[name], Addr: name, Listed: !unlisted})
	}
	return seen, !open
}

func TestDecide(t *testing.T) {
	follows := func(name string) step { return step{0, name, Clear, name, NoNews} }
	for name, steps := range map[string][]step{
		"a new client uses the latest life":                {{0, "a1 a2 a1", Clear, "a2", NoNews}},
		"an identity beats none":                           {{0, "none a1", Clear, "a1", NoNews}},
		"finalize is followed at once":                     {follows("none"), {1, "a1", Clear, "a1", NoNews}},
		"the first answer is not followed during a round":  {{0, "b1 ...", Asking, "", NoNews}, {0, "a1", Clear, "a1", NoNews}},
		"holders don't wait for a round":                   {follows("a1"), {1, "a1 ...", Asking, "a1", NoNews}},
		"holders go to no other origin during a round":     {follows("a1"), {1, "b1 ...", Asking, "a1", NoNews}},
		"two origins are refused until only one serves":    {{0, "a1 b9", Conflict, "", NoNews}, {1, "b9", Clear, "b9", NoNews}},
		"two lives of one generation are refused":          {{0, "a2 twin", Conflict, "", NoNews}},
		"a later life ends their conflict":                 {{0, "a2 twin a3", Clear, "a3", NoNews}},
		"neither of two restores is followed":              {follows("a1"), {1, "a2 twin", Conflict, "a1", NoNews}},
		"holders stay with their identity in a conflict":   {follows("a1"), {1, "b1 a1", Conflict, "a1", NoNews}, {2, "a1", Clear, "a1", NoNews}},
		"a restore is followed at once":                    {follows("a1"), {1, "a1 a2", Clear, "a2", Restored}, {2, "a1 a2", Clear, "a2", NoNews}},
		"a restore is followed in a conflict":              {follows("a1"), {1, "b1 a1 a2", Conflict, "a2", Restored}},
		"a restore ends the wait":                          {follows("a1"), {1, "b1", Waiting, "b1", Sighted}, {2, "a2", Clear, "a2", Restored}},
		"a higher generation of another origin must wait":  {follows("a1"), {1, "b9", Waiting, "b9", Sighted}},
		"another origin is followed after 250 s":           {follows("a1"), {10, "b1", Waiting, "b1", Sighted}, {259, "b1", Waiting, "b1", NoNews}, {260, "b1", Clear, "b1", Switched}},
		"so is a server without an identity":               {follows("a1"), {10, "none", Waiting, "none", Sighted}, {260, "none", Clear, "none", Switched}},
		"so is an earlier life, which gets no renewals":    {follows("a2"), {10, "a1", Waiting, "a2", Sighted}, {260, "a1", Clear, "a1", Switched}},
		"a twin gets no renewals":                          {follows("a2"), {10, "twin", Waiting, "a2", Sighted}},
		"renewals pass an earlier life for another server": {follows("a2"), {10, "a1 none", Waiting, "none", Sighted}},
		"an outage doesn't restart the wait, or end it":    {follows("a1"), {10, "b1", Waiting, "b1", Sighted}, {300, "", Clear, "a1", NoNews}, {301, "b1", Clear, "b1", Switched}},
		"the followed identity restarts the wait": {
			follows("a1"), {10, "b1", Waiting, "b1", Sighted}, {200, "a1", Clear, "a1", NoNews}, {201, "b1", Waiting, "b1", Sighted}, {450, "b1", Waiting, "b1", NoNews},
		},
		"a conflict restarts the wait": {
			follows("a1"), {10, "b1", Waiting, "b1", Sighted}, {200, "b1 c1", Conflict, "b1", NoNews}, {300, "b1", Waiting, "b1", Sighted},
		},
		"a third identity restarts the wait": {follows("a1"), {10, "b1", Waiting, "b1", Sighted}, {260, "c1", Waiting, "c1", Sighted}},
		"the wait counts only while nothing else serves": {
			follows("a1"), {10, "b9 b1", Waiting, "b9", Sighted}, {300, "b9 b1", Waiting, "b9", NoNews},
			{600, "b9", Waiting, "b9", NoNews}, {849, "b9", Waiting, "b9", NoNews}, {850, "b9", Clear, "b9", Switched},
		},
		"a leader outside the list counts":          {{0, "a2?", Clear, "a2", NoNews}, {1, "a2 a3?", Clear, "a3", Restored}},
		"also beside another origin in the list":    {follows("a1"), {1, "b1 a1?", Conflict, "a1", NoNews}},
		"but not after its address has left a list": {{0, "a1 b1 b1?", Conflict, "", NoNews}, {1, "a1 b1?", Clear, "a1", NoNews}},
	} {
		t.Run(name, func(t *testing.T) {
			var state State
			for _, s := range steps {
				seen, complete := s.sightings()
				d, news := state.Decide(seen, len(seen), complete, time.Duration(s.at)*time.Second)
				rightTarget := d.HasTarget == (s.target != "") && d.Target == identities[s.target]
				if d.Block != s.block || news != s.news || !rightTarget {
					t.Fatalf("%+v: got %+v and news %d", s, d, news)
				}
			}
		})
	}
}

func TestAConflictNamesAnAddressOfEachCluster(t *testing.T) {
	seen, _ := step{seen: "a1 none a2 b1"}.sightings()
	if d, _ := new(State).Decide(seen, len(seen), true, 0); d.Best.Addr != "a2" || d.Rival.Addr != "b1" {
		t.Errorf("got %+v", d)
	}
}

func TestOneAddressIsNoMajorityWithItsLeaderOrASecondSession(t *testing.T) {
	var state State
	state.Decide([]Sighting{{Identity: Identity{Origin: 1}, Addr: "a", Listed: true}}, 2, true, 0)
	state.Decide(nil, 2, true, 0)

	wrong := Sighting{Identity: Identity{Origin: 2}, Addr: "a", Listed: true, Age: time.Hour}
	leader := Sighting{Identity: wrong.Identity, Addr: "elsewhere", Age: time.Hour}
	if d, _ := state.Decide([]Sighting{wrong, wrong, leader}, 2, true, time.Hour); d.Until != time.Hour+Delay {
		t.Errorf("got %+v, want the whole wait", d)
	}
}
