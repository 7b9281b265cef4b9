package schedule

import (
	"fmt"
	"regexp"
	"sort"
	"strings"
	"sync"
	"time"
	_ "time/tzdata" // the appliance and the container image have no time zone database
)

// MaxZoneLength is the longest name of a zone, in bytes.
const MaxZoneLength = 64

var (
	// zoneName leaves out the database's files that are no zones, such as localtime and right/UTC.
	zoneName = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^[A-Z][\w+-]*(/[\w+-]+){0,2}$`)
	})
	utcName = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^(Etc/)?(UTC|UCT|GMT|GMT[+-]?0|Greenwich|Universal|Zulu)$`)
	})
)

// zones has the zones that were loaded, by name. The size of the database limits it.
var zones sync.Map

// LoadZone returns the zone with a name such as Europe/Berlin. It prefers the machine's database to the built-in one.
func LoadZone(name string) (*time.Location, error) {
	if len(name) > MaxZoneLength {
		return nil, fmt.Errorf("invalid time zone: its name has %d bytes, and the limit is %d", len(name), MaxZoneLength)
	}
	known, ok := zones.Load(name)
	if ok {
		return known.(*time.Location), nil
	}
	zone := loadZone(strings.TrimPrefix(name, "posix/"))
	if zone == nil {
		return nil, fmt.Errorf("unknown time zone %q: use a name such as Europe/Berlin or UTC", name)
	}
	known, _ = zones.LoadOrStore(name, zone)
	return known.(*time.Location), nil
}

func loadZone(name string) *time.Location {
	if utcName().MatchString(name) {
		return time.UTC
	}
	if name == "Local" || !zoneName().MatchString(name) {
		return nil
	}
	zone, err := time.LoadLocation(name)
	if err != nil {
		return nil
	}
	return zone
}

func offsetAt(t time.Time, zone *time.Location) time.Duration {
	_, seconds := t.In(zone).Zone()
	return time.Duration(seconds) * time.Second
}

// offsetsAround returns the offsets a day before and a day after t. No zone changes twice in that time.
func offsetsAround(t time.Time, zone *time.Location) (before, after time.Duration) {
	return offsetAt(t.Add(-day), zone), offsetAt(t.Add(day), zone)
}

// changeBetween returns the first second after from that has the offset of to.
func changeBetween(from, to time.Time, zone *time.Location) time.Time {
	at := func(seconds int) time.Time { return from.Add(time.Duration(seconds) * time.Second) }
	changed := offsetAt(to, zone)
	span := int(to.Sub(from) / time.Second)
	return at(sort.Search(span, func(i int) bool { return offsetAt(at(i), zone) == changed }))
}

// fixedAt returns a zone that always has the offset which zone has at t.
func fixedAt(zone *time.Location, t time.Time) *time.Location {
	return time.FixedZone(t.In(zone).Zone())
}

// sameOffsets reports whether two zones show the same time throughout the year after t.
func sameOffsets(a, b *time.Location, t time.Time) bool {
	if a == b {
		return true
	}
	for passed := time.Duration(0); passed < MaxGap; passed += day {
		from, to := t.Add(passed), t.Add(passed+day)
		if offsetAt(from, a) != offsetAt(from, b) {
			return false
		}
		changes := offsetAt(from, a) != offsetAt(to, a)
		if changes && !changeBetween(from, to, a).Equal(changeBetween(from, to, b)) {
			return false
		}
	}
	return true
}
