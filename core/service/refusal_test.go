package service

import "testing"

// Each reason has a unique name.
func TestRefusalNames(t *testing.T) {
	seen := map[string]Refusal{}
	for _, r := range append(Refusals(), Refusal(len(refusalNames))) {
		if other, twice := seen[r.String()]; twice || r.String() == "" {
			t.Errorf("reasons %d and %d have the same name %q, or none", r, other, r)
		}
		seen[r.String()] = r
	}
	if name := Refusal(0).String(); name != "" {
		t.Errorf("name of no reason: got %q, want none", name)
	}
}
