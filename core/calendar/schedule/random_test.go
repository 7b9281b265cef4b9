package schedule

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
	"time"
)

// These zones change at midnight, by half an hour, by two hours, in the southern summer and around Ramadan.
var changingZones = []string{
	"Europe/Berlin", "Europe/London", "Europe/Dublin", "America/New_York", "America/St_Johns", "America/Santiago", "America/Havana",
	"America/Nuuk", "Australia/Sydney", "Australia/Lord_Howe", "Pacific/Chatham", "Antarctica/Troll", "Africa/Cairo", "Africa/Casablanca",
}

// The model looks at the clock once a minute. It starts a job with a fixed time for each reading that is higher than
// all before, including those that the clock has jumped over.
func TestTicksAgreeWithAWalkingClock(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 300 {
		s := randomSchedule(t, random)
		start := randomTime(random, s.zone).Add(-4 * time.Hour).Truncate(time.Minute)
		read := func(at time.Time) time.Time { return at.UTC().Add(offsetAt(at, s.zone)) }
		highest, next := read(start), s.Next(start)
		for at := start.Add(time.Minute); at.Sub(start) < 30*time.Hour; at = at.Add(time.Minute) {
			starts := !s.lines[0].fixedTime && matches(s.lines[0].sets(), read(at))
			for s.lines[0].fixedTime && highest.Before(read(at)) {
				highest = highest.Add(time.Minute)
				starts = starts || matches(s.lines[0].sets(), highest)
			}
			if starts != at.Equal(next) {
				t.Fatalf("%q at %v: the model starts a job: %v; the next tick is %v", s, at, starts, next)
			}
			if starts {
				next = s.Next(at)
			}
		}
	}
}

func matches(v sets, reading time.Time) bool {
	has := func(set uint64, value int) bool { return set&(1<<value) != 0 }
	date, weekday := has(v.days, reading.Day()), has(v.weekdays, int(reading.Weekday()))
	isDay := date && weekday || v.eitherDay && (date || weekday)
	return isDay && has(v.months, int(reading.Month())) && has(v.hours, reading.Hour()) && has(v.minutes, reading.Minute())
}

// randomSchedule returns a schedule that fires every year, in one of the changingZones.
func randomSchedule(t *testing.T, random *rand.Rand) *Schedule {
	for {
		s, err := Parse(randomText(random), changingZones[random.IntN(len(changingZones))])
		if err == nil {
			return s
		}
		tooRare := strings.Contains(err.Error(), "never fires") || strings.Contains(err.Error(), "more than a year")
		if !tooRare {
			t.Fatal(err)
		}
	}
}

// randomText prefers the hours in which clocks change, and schedules that fire on every day.
func randomText(random *rand.Rand) string {
	hours := hour
	if random.IntN(2) == 0 {
		hours.max = 3
	}
	columns := []string{randomList(random, minute), randomList(random, hours)}
	for _, f := range fields[2:] {
		column := "*"
		if random.IntN(3) == 0 {
			column = randomList(random, f)
		}
		columns = append(columns, column)
	}
	return strings.Join(columns, " ")
}

func randomList(random *rand.Rand, f field) string {
	spell := func(value int) string {
		named := value-f.min < len(f.names) && random.IntN(3) == 0
		if named {
			return f.names[value-f.min][:3]
		}
		return strconv.Itoa(value)
	}
	var parts []string
	for len(parts) == 0 || random.IntN(4) == 0 {
		low := f.min + random.IntN(f.max-f.min)
		high := low + 1 + random.IntN(f.max-low) // cronsim takes 5-5/2 for 5-59/2, unlike cron
		step := 1 + random.IntN(f.max)
		span := spell(low) + "-" + spell(high)
		forms := []string{"*", fmt.Sprintf("*/%d", step), spell(low), spell(low), spell(high), span, fmt.Sprintf("%s/%d", span, step)}
		parts = append(parts, forms[random.IntN(len(forms))])
	}
	return strings.Join(parts, ",")
}

// randomTime returns a time in the years 2024 to 2036. Three of four are within two hours of a change.
func randomTime(random *rand.Rand, zone *time.Location) time.Time {
	at := time.Date(2024, time.January, 1, 0, 0, random.IntN(12*365*86400), 0, time.UTC).In(zone)
	change, _ := at.ZoneBounds()
	if random.IntN(4) == 0 {
		return at
	}
	at = change.Add(time.Duration(random.IntN(4*3600)-2*3600) * time.Second)
	if random.IntN(3) == 0 {
		return at.Truncate(15 * time.Minute)
	}
	return at
}
