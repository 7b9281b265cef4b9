package period

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"time"
)

// systemZoneName is where Debian and its relatives keep the name of systemZone.
const systemZoneName = "/etc/timezone"

// Load returns the zone with a name such as Europe/Berlin. Like TZ, the name may start with a colon.
func Load(name string) (*time.Location, error) {
	bare := strings.TrimPrefix(name, ":")
	if zoneName().MatchString(bare) && bare != "Local" {
		if loc, err := time.LoadLocation(bare); err == nil {
			return loc, nil
		}
	}
	return nil, fmt.Errorf("unknown time zone %q: %s", name, zoneAdvice())
}

// zoneAdvice returns what to do about an unknown zone.
func zoneAdvice() string {
	if _, err := time.LoadLocation("Europe/Berlin"); err != nil {
		return "use a name such as Europe/Berlin, and install the time zone database (tzdata)"
	}
	return "use a name such as Europe/Berlin or UTC, with its capital letters"
}

// OfSchedule returns the zone of a schedule: chosen, or if that is nil, the one in CRON_TZ, in TZ, or the
// machine's. The server finds the ticks, so the result has a name that it can load.
func OfSchedule(chosen *time.Location, t time.Time) (*time.Location, error) {
	if chosen != nil && chosen != time.Local {
		return withName(chosen, t, "")
	}
	if name := os.Getenv("CRON_TZ"); chosen == nil && name != "" {
		loc, err := Load(name)
		if err != nil {
			return nil, fmt.Errorf("CRON_TZ: %w", err)
		}
		return loc, nil
	}
	local, err := Local()
	if err != nil {
		return nil, err
	}
	return withName(local, t, recordedName())
}

// OfMachine returns the zone of a process that has neither TZ nor CRON_TZ, such as cron, under a name that a server can load.
func OfMachine(t time.Time) (*time.Location, error) {
	rules, err := os.ReadFile(systemZone)
	if err != nil {
		return time.UTC, nil // as in the C library
	}
	local, err := time.LoadLocationFromTZData(systemZone, rules)
	if err != nil {
		return time.UTC, nil
	}
	return withName(local, t, recordedName())
}

func recordedName() string {
	recorded, _ := os.ReadFile(systemZoneName) // most systems don't have it
	return strings.TrimSpace(string(recorded))
}

// nameOf returns the name that Zone sends, or "".
func nameOf(loc *time.Location, t time.Time) string {
	name, _, _ := strings.Cut(Zone(t, loc), " ")
	return name
}

// withName returns loc under a name of the time zone database. If its own name is missing or wrong, it tries
// fallback, and then UTC.
//
// A name counts only if its offsets are those of loc. A container's files can keep their names while the
// host's zone is mounted over them.
func withName(loc *time.Location, t time.Time, fallback string) (*time.Location, error) {
	for _, name := range []string{nameOf(loc, t), fallback, "UTC"} {
		candidate, err := Load(name)
		if err == nil && nameOf(candidate, t) != "" && Alike(t, candidate, loc) {
			return candidate, nil
		}
	}
	return nil, errors.New("cannot find the name of the time zone with the offsets " + offsetsOf(t, loc) +
		": a schedule needs one, such as TZ=Europe/Berlin")
}
