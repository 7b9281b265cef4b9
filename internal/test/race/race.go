// Package race lets a test do less with the race detector, which makes it about ten times slower.
package race

import (
	"runtime/debug"
	"slices"
)

// IsOn reports whether this program was built with the race detector.
func IsOn() bool {
	info, ok := debug.ReadBuildInfo()
	return ok && slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"})
}

// Fewer returns how often a test repeats something: usually, or withDetector if the race detector is on.
func Fewer[T int | uint64](usually, withDetector T) T {
	if IsOn() {
		return withDetector
	}
	return usually
}
