package follow

import "testing"

func TestAskingAgainDoesNotRestartTheWaitForTheEndOfAConflict(t *testing.T) {
	own := Sighting{Identity: Identity{Origin: 1, Life: 1}, Addr: "a", Listed: true}
	rival := Sighting{Identity: Identity{Origin: 2, Life: 2}, Addr: "b", Listed: true}
	var s State
	s.Decide([]Sighting{own}, 2, true, 0)
	s.Decide([]Sighting{own, rival}, 2, true, 0)
	s.Decide([]Sighting{own}, 2, false, ConflictTime/2)

	d, _ := s.Decide([]Sighting{own, rival}, 2, true, ConflictTime)
	if !d.Lasting {
		t.Errorf("got %+v, want a lasting conflict", d)
	}
}
