package period

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"sync"
	"time"
)

// Local returns the machine's zone. It fails if Go has fallen back to UTC because it can't load TZ.
func Local() (*time.Location, error) {
	return time.Local, checkLoaded(time.Local, os.Getenv("TZ"))
}

func checkLoaded(local *time.Location, tz string) error {
	// The fallback is never time.UTC itself: a program has assigned that.
	name := strings.TrimPrefix(tz, ":")
	if local == time.UTC || local.String() != "UTC" || name == "" || name == systemZone || utcName().MatchString(name) {
		return nil
	}
	return fmt.Errorf("unknown time zone TZ=%q: %s", tz, zoneAdvice())
}

// systemZone is the zone without TZ. If it is missing, the machine uses UTC.
const systemZone = "/etc/localtime"

var (
	utcName = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^(Etc/)?(UTC|UCT|GMT|Universal|Zulu)([+-]?0)?$`)
	})
	zoneName = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^[\w/+-]{1,80}$`)
	}) // with the offsets, it fits the wire
)

// Zone returns the wire's text for a zone, such as "Europe/Berlin +01:00/+02:00". The offsets are those at
// 00:00 UTC on 1 January and 1 July of t's year in UTC. The name is empty if it is unknown.
func Zone(t time.Time, loc *time.Location) string {
	name, offsets := loc.String(), offsetsOf(t, loc)
	if name == "Local" {
		name = systemZone
	}
	if strings.HasPrefix(name, "/") {
		name = nameOfFile(name)
	}
	// Mounting a host's /etc/localtime into a container replaces the link's target, usually Etc/UTC.
	if !zoneName().MatchString(name) || utcName().MatchString(name) && offsets != utcOffsets {
		name = ""
	}
	return name + " " + offsets
}

const utcOffsets = "+00:00/+00:00"

func offsetsOf(t time.Time, loc *time.Location) string {
	offset := func(m time.Month) string {
		return time.Date(t.UTC().Year(), m, 1, 0, 0, 0, 0, time.UTC).In(loc).Format("-07:00")
	}
	return offset(time.January) + "/" + offset(time.July)
}

// Alike reports whether two zones have the same offsets in winter and summer of t's year.
func Alike(t time.Time, a, b *time.Location) bool { return offsetsOf(t, a) == offsetsOf(t, b) }

// nameOfFile returns the name of a file in the time zone database, or of a link to one, or "".
func nameOfFile(path string) string {
	_, name, found := strings.Cut(path, "/zoneinfo/")
	if !found {
		target, _ := os.Readlink(path) // a copy has no name
		_, name, _ = strings.Cut(target, "/zoneinfo/")
	}
	return strings.TrimPrefix(name, "posix/")
}
