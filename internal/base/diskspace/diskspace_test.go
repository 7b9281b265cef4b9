package diskspace

import (
	"path/filepath"
	"testing"
)

// disks has the free MiB in each directory that exists.
type disks map[string]int64

func (d disks) free(dir string) (int64, bool) {
	mib, known := d[filepath.ToSlash(dir)]
	return mib << 20, known
}

func TestSpaceIsLowBeforeTheReserveAndUntilThereIsAMargin(t *testing.T) {
	var r Reading
	for _, step := range []struct {
		mib   int64
		isLow bool
	}{{900, false}, {512, false}, {511, true}, {512, true}, {0, true}, {639, true}, {640, false}, {512, false}, {Reserve >> 20, true}} {
		r = measure("data", r, disks{"data": step.mib}.free)
		if r.IsLow != step.isLow {
			t.Errorf("%+v: got %+v", step, r)
		}
	}
}

func TestTheDiskWithTheLeastSpaceCounts(t *testing.T) {
	for dir, d := range map[string]disks{
		"data":           {"data": 100, "data/log": 100, "data/snapshots": 9000},
		"data/log":       {"data": 9000, "data/log": 100},
		"data/snapshots": {"data": 400, "data/log": 9000, "data/snapshots": 100},
	} {
		got, want := measure("data", Reading{}, d.free), Reading{filepath.FromSlash(dir), 100 << 20, true}
		if got != want {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
}

func TestSpaceOfAMissingDirectoryIsUnknown(t *testing.T) {
	r := Measure(filepath.Join(t.TempDir(), "missing"), Reading{})
	if r.IsKnown() || r.IsLow {
		t.Errorf("got %+v", r)
	}
}

func TestAFailedMeasurementDoesNotEndTheWarning(t *testing.T) {
	low := measure("data", Reading{}, disks{"data": 100}.free)
	if got := measure("data", low, disks{}.free); !got.IsLow {
		t.Errorf("got %+v", got)
	}
}

func TestOnlyAFileSystemWithASizeIsMeasured(t *testing.T) {
	for dir, want := range map[string]bool{t.TempDir(): true, "/proc": false} {
		if _, known := Free(dir); known != want {
			t.Errorf("%s: known is %t", dir, known)
		}
	}
}
