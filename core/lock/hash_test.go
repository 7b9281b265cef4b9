package lock

import "testing"

// Otherwise, nodes of different versions would take each other out of service.
func TestHashIsStable(t *testing.T) {
	if got, want := decoded(t, golden(t, "snapshot_v1.hex")).Hash(), uint64(0xf2e5fb4589192f5); got != want {
		t.Errorf("got %#x, want %#x", got, want)
	}
}
