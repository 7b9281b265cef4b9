package schedule

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	cron "github.com/netresearch/go-cron"
)

// MaxLength is the longest text of a schedule, in bytes.
const MaxLength = 256

var shortcuts = map[string]string{
	"@hourly":   "0 * * * *",
	"@daily":    "0 0 * * *",
	"@midnight": "0 0 * * *",
	"@weekly":   "0 0 * * 0",
	"@monthly":  "0 0 1 * *",
	"@yearly":   "0 0 1 1 *",
	"@annually": "0 0 1 1 *",
}

// field is one of the five columns of a schedule.
type field struct {
	name     string
	min, max int
	names    []string // of the values from min on; a schedule has their first three letters
}

var (
	minute     = field{name: "minute", max: 59}
	hour       = field{name: "hour", max: 23}
	dayOfMonth = field{name: "day of month", min: 1, max: 31}
	month      = field{name: "month", min: 1, max: 12, names: strings.Fields("January February March April May June July August September October November December")}
	dayOfWeek  = field{name: "day of week", max: 7, names: strings.Fields("Sunday Monday Tuesday Wednesday Thursday Friday Saturday")}

	fields = []field{minute, hour, dayOfMonth, month, dayOfWeek}
)

// allWeekdays lacks bit 7, because the parser moves that Sunday to bit 0.
const allWeekdays = 1<<7 - 1

func (f field) all() uint64 { return 1<<(f.max+1) - 1<<f.min }

var parser = cron.MustNewParser(cron.Minute | cron.Hour | cron.Dom | cron.Month | cron.Dow | cron.DowOrDom | cron.StepWildcard | cron.LenientSteps).
	WithMaxSearchYears(2)

// Parse returns the schedule for the time fields of a crontab line, the schedule of a CronJob in Kubernetes, or a shortcut
// such as "@daily", in the named zone. The text can have several such parts, with ";" between them.
// It rejects a part that never fires, or that can leave more than a year between two ticks.
func Parse(text, zone string) (*Schedule, error) {
	err := checkLength(text)
	if err != nil {
		return nil, err
	}
	var lines []*line
	for part := range strings.SplitSeq(text, separator) {
		l, err := parseLine(part)
		if err != nil {
			return nil, fmt.Errorf("invalid schedule %q: %w", strings.Trim(part, " "), err)
		}
		lines = append(lines, l)
	}
	location, err := LoadZone(zone)
	if err != nil {
		return nil, err
	}
	s := newSchedule(lines, location)
	err = checkLength(s.text) // records store this text, which has a space after each separator
	if err != nil {
		return nil, err
	}
	return s, nil
}

// ParseCrontab is Parse for the time fields of one line that Debian's cron starts. It rejects the forms that only
// Kubernetes takes, such as "0/5" and "?", and its error has the spelling for cron.
func ParseCrontab(text, zone string) (*Schedule, error) {
	s, err := Parse(text, zone)
	if err != nil {
		return nil, err
	}
	if strings.Contains(text, separator) {
		return nil, fmt.Errorf("invalid schedule %q: cron takes one schedule in a line", text)
	}
	written := strings.FieldsFunc(text, func(r rune) bool { return r == ' ' || r == '\t' })
	columns, _ := columnsOf(written)
	forCron := s.lines[0].columns
	if !slices.Equal(columns, forCron) {
		return nil, fmt.Errorf("invalid schedule %q: this is a form of Kubernetes, which Debian's cron can't read: write '%s'", text, strings.Join(forCron, " "))
	}
	return s, nil
}

func checkLength(text string) error {
	if len(text) > MaxLength {
		return fmt.Errorf("invalid schedule: it has %d bytes, and the limit is %d", len(text), MaxLength)
	}
	return nil
}

// newSchedule returns the schedule with copies of the lines in a zone.
func newSchedule(lines []*line, zone *time.Location) *Schedule {
	s := &Schedule{zone: zone}
	var texts []string
	for _, l := range lines {
		inZone := *l
		inZone.zone = zone
		s.lines = append(s.lines, &inZone)
		texts = append(texts, l.text)
	}
	s.text = Join(texts...)
	return s
}

// separator is between the parts of a schedule.
const separator = ";"

// Join returns the text of the schedule that has the ticks of all texts. It keeps the order of their parts, and drops
// those that are empty or repeated. A single text stays as it is.
func Join(texts ...string) string {
	if len(texts) == 1 {
		return texts[0]
	}
	var parts []string
	isKnown := map[string]bool{"": true}
	for part := range strings.SplitSeq(strings.Join(texts, separator), separator) {
		part = strings.TrimSpace(part)
		if !isKnown[part] {
			isKnown[part] = true
			parts = append(parts, part)
		}
	}
	return strings.Join(parts, separator+" ")
}

func parseLine(text string) (*line, error) {
	words := strings.Fields(text)
	written, err := columnsOf(words)
	if err != nil {
		return nil, err
	}
	columns := withoutKubernetesForms(written)
	onlyKubernetes := !slices.Equal(columns, written)
	if onlyKubernetes {
		columns = withKubernetesDays(columns)
	}
	l, err := lineOf(columns)
	if err != nil {
		return nil, adviseOnKubernetes(err, columns)
	}
	l.text = strings.Join(words, " ")

	// Kubernetes always follows the clock. Its forms in the other fields don't count, so "0 2 * * ?" is "0 2 * * *".
	kubernetesTime := !slices.Equal(columns[:2], written[:2])
	l.fixedTime = l.fixedTime && !kubernetesTime
	return l, nil
}

// lineOf reads five fields as Debian's cron does.
func lineOf(columns []string) (l *line, err error) {
	starred := func(i int) bool { return strings.HasPrefix(columns[i], "*") }
	l = &line{
		text:      strings.Join(columns, " "),
		columns:   columns,
		fixedTime: !starred(0) && !starred(1),
		eitherDay: !starred(2) && !starred(4),
	}

	translated := make([]string, len(fields))
	for i, f := range fields {
		translated[i], err = f.translate(columns[i])
		if err != nil {
			return nil, err
		}
	}
	err = checkEmpty(columns, translated, l.eitherDay)
	if err != nil {
		return nil, err
	}

	parsed, err := parser.Parse("TZ=UTC " + strings.Join(translated, " "))
	if err != nil {
		return nil, err
	}
	l.calendar = parsed.(*cron.SpecSchedule)
	return l, checkGaps(l.calendar)
}

// fieldCountError names the likely cause of a wrong number of fields.
func fieldCountError(found int) error {
	advice := "write all five"
	switch {
	case found == 1:
		advice = "write it in quotes"
	case found > len(fields):
		advice = "leave out seconds, a year and the command"
	}
	return fmt.Errorf("expected 5 fields (minute, hour, day of month, month, day of week), found %d: %s, such as '0 2 * * 1-5'", found, advice)
}

// columnsOf returns the five fields that the words of a schedule stand for.
func columnsOf(words []string) ([]string, error) {
	if len(words) == 0 {
		return nil, fieldCountError(0)
	}
	variable, zone, _ := strings.Cut(words[0], "=")
	isShortcut := len(words) == 1 && strings.HasPrefix(words[0], "@")
	switch {
	case variable == "TZ" || variable == "CRON_TZ":
		return nil, fmt.Errorf("a schedule has no time zone: leave out %s=, and give %q to --zone, and to timeZone in Kubernetes", variable, zone)
	case words[0] == "@every":
		const advice = "give the scheduler and the job five fields, such as '0 * * * *' for each hour, or use --once-per"
		return nil, errors.New("@every counts from a start that only the scheduler knows, so it has no ticks: " + advice)
	case len(words) == len(fields):
		return words, nil
	case !isShortcut:
		return nil, fieldCountError(len(words))
	case words[0] == "@reboot":
		return nil, errors.New("@reboot names no time, so it has no ticks: run the job without a schedule")
	case shortcuts[words[0]] == "":
		return nil, errors.New("unknown shortcut: use @hourly, @daily, @midnight, @weekly, @monthly, @yearly or @annually")
	}
	return strings.Fields(shortcuts[words[0]]), nil
}

// noValues is a list without elements, for the parser.
const noValues = ","

// element matches a part of a list: a star, a value or a range, and a step.
var element = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^(?:\*|([[:alnum:]]+)(?:-([[:alnum:]]+))?)(?:/([0-9]+))?$`)
})

// translate rewrites a field so that the parser reads it as Debian's cron does. The parser alone accepts more,
// lets ranges wrap around, and takes a star anywhere in a list for a leading one.
func (f field) translate(text string) (string, error) {
	var list []string
	for i, part := range strings.Split(text, ",") {
		low, high, step, err := f.rangeOf(part)
		switch {
		case err != nil:
			return "", err
		case i == 0 && part[0] == '*':
			list = append(list, fmt.Sprintf("*/%d", step))
		case low <= high:
			list = append(list, fmt.Sprintf("%d-%d/%d", low, high, step))
		}
	}
	if len(list) == 0 {
		return noValues, nil
	}
	return strings.Join(list, ","), nil
}

// rangeOf reads one part of a list, in which a step follows only a star or a range.
func (f field) rangeOf(part string) (low, high, step int, err error) {
	match := element().FindStringSubmatch(part)
	if match == nil {
		return 0, 0, 0, fmt.Errorf("invalid %s %q: use *, a value, a range such as 1-5, a step such as */2, or a list of these", f.name, part)
	}
	first, last, stepText := match[1], match[2], match[3]

	step = 1
	if stepText != "" {
		step, err = strconv.Atoi(stepText)
		if err != nil || step < 1 || step > maxStep {
			return 0, 0, 0, fmt.Errorf("invalid step in %s %q: use 1 to %d", f.name, part, f.max)
		}
	}
	if first == "" {
		return f.min, f.max, step, nil
	}

	low, err = f.value(first)
	switch {
	case err != nil:
		return 0, 0, 0, err
	case last == "":
		return low, low, step, nil
	}
	high, err = f.value(last)
	return low, high, step, err
}

// maxStep keeps sums from overflowing. Like cron, the parser takes a step beyond the range for its first value.
const maxStep = 1 << 30

// value reads a number or a name.
func (f field) value(text string) (int, error) {
	named := slices.IndexFunc(f.names, func(name string) bool { return strings.EqualFold(name[:3], text) })
	if named >= 0 {
		return f.min + named, nil
	}
	n, err := strconv.Atoi(text)
	if err == nil && f.min <= n && n <= f.max {
		return n, nil
	}
	advice := fmt.Sprintf("use %d to %d", f.min, f.max)
	if f.names != nil {
		advice += fmt.Sprintf(", or three letters such as %s", strings.ToLower(f.names[1][:3]))
	}
	return 0, fmt.Errorf("invalid %s %q: %s", f.name, text, advice)
}

// checkEmpty rejects a schedule that never fires because a field has only ranges that run backwards.
func checkEmpty(columns, translated []string, eitherDay bool) error {
	oneDayFieldSuffices := eitherDay && (translated[2] != noValues || translated[4] != noValues)
	for i, f := range fields {
		isDay := i == 2 || i == 4
		if translated[i] != noValues || isDay && oneDayFieldSuffices {
			continue
		}
		advice := fmt.Sprintf("split it into one range up to %d and one from %d", f.max, f.min)
		if i == 4 {
			advice = "write Sunday as 7 at the end of a range, and split a range that goes beyond it, as in 5-7,1"
		}
		return fmt.Errorf("it never fires, because cron ignores the backward range in %s %q: %s", f.name, columns[i], advice)
	}
	return nil
}

// checkGaps looks at 28 years, after which dates fall on the same weekdays again. Each step goes to the last
// tick that is near enough, so it takes at most two steps for a year.
func checkGaps(calendar *cron.SpecSchedule) error {
	start := time.Date(2001, time.January, 1, 0, 0, 0, 0, time.UTC)
	end := start.AddDate(30, 0, 0)
	tooRare := errors.New("more than a year can pass between two runs: choose a date that every year has")

	tick := calendar.Next(start)
	if tick.IsZero() {
		patient := *calendar
		patient.MaxSearchYears = 30
		if patient.Next(start).IsZero() {
			return errors.New("it never fires, because none of its months has such a day")
		}
		return tooRare
	}
	for tick.Before(end) {
		farthest := calendar.Prev(tick.Add(maxCalendarGap + time.Second))
		if !farthest.After(tick) {
			return tooRare
		}
		tick = farthest
	}
	return nil
}
