package crontab

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/core/calendar/schedule"
)

// Package schedule rejects some times that cron takes, such as 30 February. So this file decides which make cron ignore a file.

type timeField struct {
	name     string
	min, max int
	names    string // of the values from min on
}

var timeFields = []timeField{
	{"minute", 0, 59, ""},
	{"hour", 0, 23, ""},
	{"day of month", 1, 31, ""},
	{"month", 1, 12, "jan feb mar apr may jun jul aug sep oct nov dec"},
	{"day of week", 0, 7, "sun mon tue wed thu fri sat"},
}

var timeNames = strings.Fields("@reboot @yearly @annually @monthly @weekly @daily @midnight @hourly")

// checkTimes returns an error if cron rejects the times of a line.
func checkTimes(times string, cronie bool) error {
	onlyCronie := strings.Contains(times, "~") || strings.HasPrefix(times, "-")
	switch {
	case slices.Contains(timeNames, times), cronie && onlyCronie:
		return nil
	case strings.HasPrefix(times, "@"):
		return fmt.Errorf("unknown time %.20q", times)
	}
	for i, text := range strings.Split(times, " ") {
		if !timeFields[i].takes(text) {
			return fmt.Errorf("invalid %s", timeFields[i].name) // the text may be part of a command, and so a secret
		}
	}
	return nil
}

// timesCure returns what to do about times that cron rejects.
func timesCure(times string) string {
	_, asInKubernetes := schedule.Parse(times, "UTC")
	_, asInCron := schedule.ParseCrontab(times, "UTC")
	if asInKubernetes == nil && asInCron != nil {
		_, cure, _ := strings.Cut(asInCron.Error(), ": ")
		return cure + "."
	}
	return "Write five fields, such as 0 2 * * 1-5, or a name such as @daily. A job must fit on one line."
}

// listElement matches the start of a list: a star, a value or a range, and a step.
var listElement = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^(?:\*|([[:alnum:]]+)(-[[:alnum:]]*)?)(/[[:alnum:]]*)?`)
})

// takes reports whether cron takes a field. Like cron, it ignores what follows the list, such as the "#2" of "1#2".
func (f timeField) takes(text string) bool {
	for more := true; more; {
		match := listElement().FindStringSubmatch(text)
		if match == nil {
			return false
		}
		first, last, step := match[1], match[2], match[3]
		n, _ := strconv.Atoi(strings.TrimPrefix(step, "/"))
		hasRange := first == "" || last != ""
		validValues := (first == "" || f.has(first)) && (last == "" || f.has(last[1:]))
		validStep := step == "" || hasRange && n > 0
		if !validValues || !validStep {
			return false
		}
		text, more = strings.CutPrefix(text[len(match[0]):], ",")
	}
	return true
}

func (f timeField) has(value string) bool {
	n, err := strconv.Atoi(value)
	isNumber := err == nil && f.min <= n && n <= f.max
	return isNumber || slices.Contains(strings.Fields(f.names), strings.ToLower(value))
}

// maxSteps limits a search through ticks. It is more than the minutes of a day and the days of four years together.
const maxSteps = 3000

// commonTick returns the first tick after t that two schedules share, or the zero time.
//
// Each step leaps to the other schedule's next tick, so a day that only one has costs one step. If the two share
// no minute of a day that both have, they share none of any other. The first such day may have begun before t, one may
// change the local time, and the last is not over, so the search ends at the fourth.
func commonTick(a, b *schedule.Schedule, t time.Time) time.Time {
	commonDays := map[string]bool{}
	t = a.Next(t)
	for step := 0; step < maxSteps && len(commonDays) < 4; step++ {
		next := b.Next(t.Add(-time.Second))
		if next.IsZero() || next.Equal(t) {
			return next
		}
		day := t.Format(time.DateOnly)
		if next.Format(time.DateOnly) == day {
			commonDays[day] = true
		}
		t, a, b = next, b, a
	}
	return time.Time{}
}

// sameTicks reports whether two schedules have the same ticks in the year after t, however they are divided into parts.
// It returns false if that year has more than maxSteps ticks.
func sameTicks(a, b *schedule.Schedule, t time.Time) bool {
	end := t.Add(schedule.MaxGap)
	for range maxSteps {
		next := a.Next(t)
		if !next.Equal(b.Next(t)) {
			return false
		}
		if next.After(end) {
			return true
		}
		t = next
	}
	return false
}

// retries reports whether each tick of wanted after t has a start in time, which is within lateAfter and before the next tick.
func retries(starts, wanted *schedule.Schedule, lateAfter time.Duration, t time.Time) bool {
	tick := wanted.Next(t)
	for range maxSteps {
		start, next := starts.Next(tick.Add(-time.Second)), wanted.Next(tick)
		if start.Sub(tick) > lateAfter || !start.Before(next) {
			return false
		}
		if next.Sub(t) > schedule.MaxGap {
			break
		}
		tick = next
	}
	return true
}
