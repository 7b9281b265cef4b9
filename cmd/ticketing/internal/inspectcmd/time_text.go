package inspectcmd

// This file reads times as people type or paste them. The console's time-text.js follows the same grammar, and
// testdata/times.json tests both.

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/input"
)

var (
	errPastTime = errors.New(`use a duration before now, such as 15m, or a time, such as 12:00, "2026-03-01 12:00" ` +
		`or 2026-03-01T12:00:00Z`)
	errDayOrMonth  = errors.New("the day and the month could be swapped: write the date as 2026-03-01 or 1 Mar")
	errMonths      = errors.New("the unit M could mean minutes or months: write min or d")
	errOffsetOrEnd = errors.New(`the hyphen could begin a UTC offset or the range's end: write "to" for a range`)
)

const (
	monthPattern = `(jan(?:uary)?|feb(?:ruary)?|mar(?:ch)?|apr(?:il)?|may|june?|july?|aug(?:ust)?|` +
		`sep(?:t|tember)?|oct(?:ober)?|nov(?:ember)?|dec(?:ember)?)\b`
	dayPattern = `(\d\d?)(?:st|nd|rd|th)?\b`
)

var (
	decoration = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile("(?i)^[\"'`“‘(\\[]*(?:from |since )?|[\"'`”’)\\].,;]*$")
	})
	rangeWord = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?i)^(.*?)(?: (?:to|until|-) | ?[–—] ?)(.*)$`)
	})
	hyphenRange = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?i)^(.*?(\d\d?:\d\d)(:\d\d)?(?: ?[ap]m)?)-(\d\d?:\d\d.*)$`)
	})
	westOffset = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^(?:0\d|1[0-2]):[03]0$`) })
	isoDate    = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`\d{4}-\d\d-\d\d`) })
	unixTime   = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^(?:(\d{13})|(\d{10})|@0*(\d{1,11}))$`)
	})
	compactTime = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)`)
	})
	webLogDate = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^(\d\d)[-/]([A-Za-z]{3})[-/](\d{4}):?`)
	})
	localDate = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^\d\d?[/.-]\d\d?[/.-]\d\d|^\d\d?/\d\d?\b`)
	})
	agoWords = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?i)^(?:(?:the )?(?:last|past) |now ?- ?|\+)| ago$`)
	})
	oneUnit = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?i)^(?:an? )?(minute|hour|day|week)$`)
	})
	monthsUnit = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^\d+ ?M$`) })

	// The parts of a date and time, which can come in any order.
	fillerPart = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?i)^(?:[ ,]+|@ |(?:at|on)\b)`)
	})
	weekdayPart = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?i)^(sun|mon|tue|wed|thu|fri|sat)(?:day|sday|nesday|rsday|urday)?\b`)
	})
	datePart = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?i)^(\d{4})[-/](\d\d?)[-/](\d\d?)(?:T|\b)`)
	})
	dayMonthPart = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?i)^` + dayPattern + `\.? ` + monthPattern)
	})
	monthDayPart = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?i)^` + monthPattern + ` ` + dayPattern)
	})
	dayWordPart = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`(?i)^(?:today|yesterday)\b`) })
	yearPart    = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^\d{4}\b`) })
	clockPart   = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?i)^(\d\d?)(?::(\d\d)(?::(\d\d)(?:[.,](\d+))?)?(?: ?([ap])m\b)?| ?([ap])m\b)`)
	})
	offsetPart = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?i)^(?:z|(?:utc|gmt)?([+-])(\d\d?)(?::?(\d\d))?)\b`)
	})
	zonePart = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^(?:[A-Za-z]+(?:/[\w+-]+)+|[A-Z]{3,5}\b|(?i:utc|gmt|[a-z]{1,3}[sde]t)\b)`)
	})
)

// writtenTime is what a text says about a time. Without a part of a date or a time of day, it is a duration before now.
type writtenTime struct {
	ago time.Duration

	year, month, day int    // 0 if absent
	dayWord, weekday string // "today" or "yesterday", and "mon" to "sun"
	isLastDay        bool   // the date ends a range, which includes it

	hasClock                    bool
	hour, minute, second, nanos int
	half                        string // "a" or "p" on a 12-hour clock

	offset   *int // in seconds east of UTC
	zoneName string
	doubt    error // why the text may not mean what it is read as
}

func (w *writtenTime) hasDate() bool    { return w.month != 0 || w.dayWord != "" || w.weekday != "" }
func (w *writtenTime) hasZone() bool    { return w.offset != nil || w.zoneName != "" }
func (w *writtenTime) isRelative() bool { return !w.hasClock && !w.hasDate() }

// readTimes reads one time, or the two ends of a range. Of a line from a log or a command, it reads the line's time.
func readTimes(text string) ([]writtenTime, error) {
	times, err := readWholeText(text)
	if err == nil {
		return times, nil
	}
	if part := timeInLine(input.Trim(text)); part != "" {
		return readWholeText(part)
	}
	return nil, err
}

func readWholeText(text string) ([]writtenTime, error) {
	text = decoration().ReplaceAllString(strings.Join(strings.Fields(input.Trim(text)), " "), "")
	parts, err := splitRange(text)
	if err != nil {
		return nil, err
	}
	times := make([]writtenTime, len(parts))
	for i, part := range parts {
		times[i], err = readTime(part)
		if err != nil {
			return nil, err
		}
	}
	if len(times) == 2 {
		shareZoneAndHalf(&times[0], &times[1])
		times[1].isLastDay = times[1].hasDate() && !times[1].hasClock
	}
	return times, nil
}

// splitRange cuts a range into its ends. After a date such as 2026-03-01, a hyphen without spaces begins a UTC offset.
func splitRange(text string) ([]string, error) {
	if ends := rangeWord().FindStringSubmatch(text); ends != nil {
		return ends[1:], nil
	}
	m := hyphenRange().FindStringSubmatch(text)
	if m == nil || isoDate().MatchString(text) {
		return []string{text}, nil
	}
	start, clock, seconds, end := m[1], m[2], m[3], m[4]
	isUsualRange := seconds == "" && fmt.Sprintf("%05s", clock) < end
	if westOffset().MatchString(end) && !isUsualRange {
		return nil, errOffsetOrEnd
	}
	return []string{start, end}, nil
}

// shareZoneAndHalf applies what "9:00 to 9:03 pm UTC" says only once to both ends.
func shareZoneAndHalf(start, end *writtenTime) {
	if !start.hasZone() {
		start.offset, start.zoneName = end.offset, end.zoneName
	}
	if !end.hasZone() {
		end.offset, end.zoneName = start.offset, start.zoneName
	}
	fitsAfternoon := (start.hour+12)*60+start.minute <= end.hour*60+end.minute
	if start.hasClock && start.half == "" && end.half == "p" && !end.hasDate() && fitsAfternoon {
		start.hour += 12
	}
}

func readTime(text string) (writtenTime, error) {
	if m := unixTime().FindStringSubmatch(text); m != nil {
		millis, _ := strconv.ParseInt(m[1], 10, 64) // an absent group counts as 0
		seconds, _ := strconv.ParseInt(m[2]+m[3], 10, 64)
		text = time.UnixMilli(millis + 1000*seconds).UTC().Format(time.RFC3339Nano)
	}
	length := oneUnit().ReplaceAllString(agoWords().ReplaceAllString(text, ""), "1 $1")
	ago, err := input.Duration(length)
	_, errNumber := strconv.ParseUint(text, 10, 16)
	switch {
	case strings.EqualFold(text, "now"):
		return writtenTime{}, nil
	case err == nil && ago >= 0:
		return writtenTime{ago: ago}, nil
	case errNumber == nil: // it only lacks its unit
		return writtenTime{}, err
	case monthsUnit().MatchString(length):
		return writtenTime{}, errMonths
	case localDate().MatchString(text):
		return writtenTime{}, errDayOrMonth
	}
	text = webLogDate().ReplaceAllString(text, "$1 $2 $3 ")
	return readDateAndClock(compactTime().ReplaceAllString(text, "$1-$2-$3 $4:$5:$6"))
}

func readDateAndClock(text string) (w writtenTime, err error) {
	for text != "" && err == nil {
		var used string
		used, err = w.readPart(text)
		text = text[len(used):]
	}
	isYearAlone := w.year != 0 && w.month == 0
	if err == nil && (w.isRelative() || isYearAlone) {
		err = errPastTime
	}
	return w, err
}

// readPart reads the part with which a text begins, and returns it. Each kind of part may appear once.
func (w *writtenTime) readPart(text string) (string, error) {
	if m := fillerPart().FindString(text); m != "" {
		return m, nil
	}
	if m := weekdayPart().FindStringSubmatch(text); m != nil && w.weekday == "" {
		w.weekday = strings.ToLower(m[1])
		return m[0], nil
	}
	if m := w.readDate(text); m != "" {
		return m, nil
	}
	if m := yearPart().FindString(text); number(m) != 0 && w.year == 0 {
		w.year = number(m)
		return m, nil
	}
	if m := clockPart().FindStringSubmatch(text); m != nil && !w.hasClock {
		return m[0], w.setClock(m)
	}
	if m := offsetPart().FindStringSubmatch(text); m != nil && w.zoneName == "" {
		return m[0], w.setOffset(m)
	}
	if m := zonePart().FindString(text); m != "" && w.zoneName == "" {
		w.zoneName = m
		return m, nil
	}
	return "", errPastTime
}

// readDate reads the date with which a text begins, and returns it, or "".
func (w *writtenTime) readDate(text string) string {
	if w.month != 0 || w.dayWord != "" {
		return ""
	}
	if m := datePart().FindStringSubmatch(text); m != nil && number(m[1]) != 0 && number(m[2]) != 0 {
		w.year, w.month, w.day = number(m[1]), number(m[2]), number(m[3])
		return m[0]
	}
	if m := dayMonthPart().FindStringSubmatch(text); m != nil {
		w.day, w.month = number(m[1]), monthNumber(m[2])
		return m[0]
	}
	if m := monthDayPart().FindStringSubmatch(text); m != nil {
		w.month, w.day = monthNumber(m[1]), number(m[2])
		return m[0]
	}
	w.dayWord = strings.ToLower(dayWordPart().FindString(text))
	return w.dayWord
}

// setClock takes a match of clockPart.
func (w *writtenTime) setClock(m []string) error {
	w.hasClock, w.half = true, strings.ToLower(m[5]+m[6])
	w.hour, w.minute, w.second = number(m[1]), number(m[2]), number(m[3])
	w.nanos = number((m[4] + "000000000")[:9])
	contradictsHalf := w.half == "a" && w.hour > 12
	if w.hour > 23 || w.minute > 59 || w.second > 59 || contradictsHalf {
		return fmt.Errorf("%s is not a valid time: use one such as 12:00", m[0])
	}
	if w.half != "" {
		w.hour %= 12
	}
	if w.half == "p" {
		w.hour += 12
	}
	return nil
}

// setOffset takes a match of offsetPart. An offset may be repeated, because it is also some zones' abbreviation.
func (w *writtenTime) setOffset(m []string) error {
	hours, minutes := number(m[2]), number(m[3])
	impossible := fmt.Errorf(`no time zone has the offset %s: write "to" for a range`, m[0])
	if hours > 24 || minutes > 60 {
		return impossible
	}
	east := hours*60 + minutes
	if m[1] == "-" {
		east = -east
	}
	if w.offset != nil && *w.offset != east*60 {
		return errPastTime
	}
	if east < -12*60 || east > 14*60 || minutes%15 != 0 {
		w.doubt = impossible
	}
	w.offset = new(east * 60)
	return nil
}

// number returns the value of a few digits, or 0 for none.
func number(digits string) int {
	n, _ := strconv.Atoi(digits)
	return n
}

func monthNumber(name string) int {
	names := strings.Fields("jan feb mar apr may jun jul aug sep oct nov dec")
	return slices.Index(names, strings.ToLower(name[:3])) + 1
}
