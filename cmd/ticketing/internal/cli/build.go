package cli

import (
	"runtime"
	"runtime/debug"
)

// Platform is the operating system and the architecture that the program was built for.
const Platform = runtime.GOOS + "/" + runtime.GOARCH

// Revision returns the commit that the program was built from, or "unknown".
func Revision() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		info = &debug.BuildInfo{}
	}
	return vcsRevision(info.Settings)
}

// vcsRevision returns the commit that the binary was built from, with "+changes" if the working
// tree was modified.
func vcsRevision(settings []debug.BuildSetting) string {
	rev, dirty := "unknown", ""
	for _, s := range settings {
		switch {
		case s.Key == "vcs.revision":
			rev = s.Value
		case s.Key == "vcs.modified" && s.Value == "true":
			dirty = "+changes"
		}
	}
	return rev + dirty
}
