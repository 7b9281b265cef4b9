package servecmd

import "testing"

func TestOnlyALargeHeapIsCollectedMoreOften(t *testing.T) {
	for mebibytes, want := range map[uint64]int{0: 100, 50: 100, 192: 100, 384: 50, 640: 30, 8000: 25} {
		got := gcPercent(mebibytes << 20)
		if got != want {
			t.Errorf("with %d MiB: got GOGC=%d, want %d", mebibytes, got, want)
		}
	}
}
