package httpapi

import (
	"cmp"
	"fmt"
	"regexp"
	"time"

	"github.com/ticketing-io/ticketing/internal/period"
)

// zoneName excludes the other files of a time zone database, such as localtime.
var zoneName = regexp.MustCompile(`^[A-Z][\w/+-]*$`)

// setPeriod computes the period that a client of the lock port would send. clock is the caller's time.
func (d *draft) setPeriod(clock time.Time) (err error) {
	if d.Period, err = period.Parse(d.oncePer); err != nil {
		return fmt.Errorf("once_per: %w", err)
	}
	var zone *time.Location
	if zoneName.MatchString(d.zone) && d.zone != "Local" { // each node can have another local zone
		zone, _ = time.LoadLocation(d.zone)
	}
	if zone == nil {
		return fmt.Errorf(`unknown zone %q: use a name such as "Europe/Berlin" or "UTC"`, d.zone)
	}
	start := cmp.Or(d.scheduled, clock)
	end := period.End(d.Period, start, zone)
	d.Start, d.PeriodEnd, d.Clock = uint64(start.UnixMilli()), uint64(end.UnixMilli()), uint64(clock.UnixMilli())
	d.Zone = period.Zone(start, zone)
	if left := end.Sub(clock); left <= d.Wait {
		d.Wait, d.untilPeriodEnd = max(left, 0), true
	}
	return nil
}
