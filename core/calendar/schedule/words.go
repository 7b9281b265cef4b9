package schedule

import (
	"fmt"
	"math/bits"
	"slices"
	"strconv"
	"strings"
)

// maxListedTimes is how many times of day Words names one by one.
const maxListedTimes = 4

// Words returns the schedule in English, without its zone: "at 02:00 on Monday to Friday".
// It describes what the fields match, so schedules that differ only in spelling read the same.
func (s *Schedule) Words() string {
	var parts []string
	for _, l := range s.lines {
		words := l.words()
		if !slices.Contains(parts, words) {
			parts = append(parts, words)
		}
	}
	return strings.Join(parts, "; and ")
}

func (l *line) words() string {
	v := l.sets()
	times, repeats := timeWords(values(v.minutes), values(v.hours))
	days := dayWords(v)
	switch {
	case days != "":
		return times + " " + days
	case repeats:
		return times
	}
	return "every day " + times
}

// timeWords returns the times of a day. repeats is set if they are an interval, such as "every 5 minutes".
func timeWords(minutes, hours []int) (words string, repeats bool) {
	minuteStep, hourStep := evenStep(minutes, 60), evenStep(hours, 24)
	atMinutes := "at " + numbered("minute", minutes)
	if slices.Equal(minutes, []int{0}) {
		atMinutes = "on the hour"
	}
	first, last := clock(hours[0], minutes[0]), clock(hours[len(hours)-1], minutes[len(minutes)-1])
	oneStretch := hours[len(hours)-1]-hours[0] == len(hours)-1

	switch {
	case len(minutes)*len(hours) <= maxListedTimes:
		var times []string
		for _, h := range hours {
			for _, m := range minutes {
				times = append(times, clock(h, m))
			}
		}
		return "at " + join(times, "and"), false
	case minuteStep > 0 && hourStep == 1:
		return every(minuteStep, "minute"), true
	case minuteStep > 0 && oneStretch:
		return fmt.Sprintf("%s from %s to %s", every(minuteStep, "minute"), first, last), true
	case minuteStep > 0:
		return every(minuteStep, "minute") + " during " + numbered("hour", hours), true
	case hourStep > 0:
		return every(hourStep, "hour") + " " + atMinutes, true
	case len(minutes) == 1 && oneStretch:
		return fmt.Sprintf("every hour from %s to %s", first, last), true
	}
	return "at " + numbered("minute", minutes) + " of " + numbered("hour", hours), false
}

// dayWords returns "" for every day.
func dayWords(v sets) string {
	months, inMonths := "the month", ""
	if v.months != month.all() {
		months = join(stretches(values(v.months), func(m int) string { return month.names[m-1] }), "and")
		inMonths = " in " + months
	}
	dates := "on " + numbered("day", values(v.days)) + " of " + months

	mondayFirst := v.weekdays&^1 | (v.weekdays&1)<<7
	weekdays := stretches(values(mondayFirst), func(d int) string { return dayOfWeek.names[d%7] })
	onWeekdays := "on " + join(weekdays, "and") + inMonths

	everyDate, everyWeekday := v.days == dayOfMonth.all(), v.weekdays == allWeekdays
	switch {
	case everyDate && everyWeekday && inMonths == "":
		return ""
	case everyDate && everyWeekday:
		return "on every day" + inMonths
	case everyWeekday:
		return dates
	case everyDate:
		return onWeekdays
	case v.eitherDay:
		return dates + ", and also " + onWeekdays
	}
	return dates + ", but only on " + join(weekdays, "or")
}

// values returns the members of a set in ascending order.
func values(set uint64) []int {
	var list []int
	for ; set != 0; set &= set - 1 {
		list = append(list, bits.TrailingZeros64(set))
	}
	return list
}

// evenStep returns the distance between values that start at 0 and divide a cycle evenly, or 0.
func evenStep(list []int, cycle int) int {
	if len(list) < 2 || cycle%len(list) != 0 {
		return 0
	}
	step := cycle / len(list)
	for i, value := range list {
		if value != i*step {
			return 0
		}
	}
	return step
}

// stretches names ascending values, and three or more in a row by their ends.
func stretches(list []int, name func(int) string) []string {
	var parts []string
	for len(list) > 0 {
		n := 1
		for n < len(list) && list[n] == list[0]+n {
			n++
		}
		part := name(list[0])
		if n >= 3 {
			part += " to " + name(list[n-1])
		} else {
			n = 1
		}
		parts = append(parts, part)
		list = list[n:]
	}
	return parts
}

func numbered(unit string, list []int) string {
	if len(list) > 1 {
		unit += "s"
	}
	return unit + " " + join(stretches(list, strconv.Itoa), "and")
}

func every(step int, unit string) string {
	if step == 1 {
		return "every " + unit
	}
	return fmt.Sprintf("every %d %ss", step, unit)
}

func clock(h, m int) string { return fmt.Sprintf("%02d:%02d", h, m) }

func join(parts []string, conjunction string) string {
	last := len(parts) - 1
	if last == 0 {
		return parts[0]
	}
	return strings.Join(parts[:last], ", ") + " " + conjunction + " " + parts[last]
}
