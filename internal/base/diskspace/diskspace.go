// Package diskspace measures the free space on a server's disks, and decides when it is low.
package diskspace

import "path/filepath"

// The thresholds for free space, in bytes. They aren't shares of the disk, because a server needs the same space on any disk.
const (
	// Reserve is left to the raft log and its snapshots. With less, the server deletes its history files.
	Reserve = 256 << 20
	// Low is where the warning begins.
	Low = 2 * Reserve
	// Enough is where the warning ends. The margin keeps it from coming and going as the server's own files grow and shrink.
	Enough = Low + 128<<20
)

// Reading describes the disk with the least free space. The zero value means that the space is unknown.
type Reading struct {
	Dir   string // a directory on that disk
	Free  int64  // in bytes
	IsLow bool
}

// IsKnown reports whether any disk could be measured.
func (r Reading) IsKnown() bool { return r.Dir != "" }

// Measure returns the reading that follows the last one. It includes the log and the snapshots, which may have disks of their own.
// It blocks while a network file system hangs.
func Measure(dataDir string, last Reading) Reading { return measure(dataDir, last, Free) }

func measure(dataDir string, last Reading, freeIn func(dir string) (int64, bool)) (least Reading) {
	needed := int64(Low)
	if last.IsLow {
		needed = Enough
	}
	for _, dir := range []string{dataDir, filepath.Join(dataDir, "log"), filepath.Join(dataDir, "snapshots")} {
		free, known := freeIn(dir)
		isLeast := !least.IsKnown() || free < least.Free
		if known && isLeast {
			least = Reading{Dir: dir, Free: free, IsLow: free < needed}
		}
	}
	if !least.IsKnown() && last.IsLow { // a failing disk must not look like a fix
		return last
	}
	return least
}
