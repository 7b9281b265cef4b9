package machine

import (
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/input"
)

const (
	// buildFile names the build of the running system. deploy/appliance/update.sh writes it.
	buildFile = "/ticketing-build"
	// buildTime is the layout of a build number, in UTC.
	buildTime = "20060102150405"
	// maxBuildFile limits a file that names a build, in bytes.
	maxBuildFile = 256
)

// Build returns the version and the build number of the running system, such as 0.10.0.20270115093000, and the time in that number.
// Each result is zero if it is unknown.
func Build() (build string, built time.Time) {
	build = readBuild(buildFile)
	number := build[strings.LastIndex(build, ".")+1:]
	built, err := time.Parse(buildTime, number)
	if err != nil {
		return build, time.Time{}
	}
	return build, built
}

// readBuild returns the build that a file of the appliance names, or "" if the file can't be read.
func readBuild(name string) string {
	data, err := input.ReadBytes(path(name), maxBuildFile)
	if err != nil {
		return ""
	}
	return strings.TrimSpace(string(data))
}
