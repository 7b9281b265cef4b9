package inspectcmd

// This file finds the time in a pasted line, as timeInLine does in the console's time-text.js.

import (
	"regexp"
	"strings"
	"sync"
)

// A printed time has its seconds or its zone. Requiring that keeps a mistyped time from passing as a line.
const (
	printedDate  = `\d{4}[-/]\d\d[-/]\d\d[T ]`
	printedZone  = `(?:Z|[+-]\d\d:?\d\d| [+-]\d\d(?::?\d\d)?| [A-Z]\w+/[\w/+-]+| (?:[A-Z]\w{1,3}T|UTC|MSK|WIB|WITA)\b)`
	printedClock = `\d\d:\d\d(?::\d\d(?:[.,]\d+)?` + printedZone + `?|` + printedZone + `)`
	printedRange = printedClock + `(?: +(?:to|TO) (?:` + printedDate + `)?` + printedClock + `)?`
)

var (
	inFirstColumn = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^(` + printedRange + `)(?:  |: )`)
	})
	withDate = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(` + printedDate + printedRange + `)`)
	})
	inSyslog = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^([A-Z][a-z]{2} [ \d]\d ` + printedRange + `)`)
	})
	inSentence = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?:[Ss]ince|[Ff]rom|FROM) (` + printedRange + `)`)
	})
	startsSentence = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^At (` + printedRange + `), `)
	})

	// moreOfTime matches what may still belong to the time that it follows.
	moreOfTime = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?i)^(?:\w|:\d| ?[-+–—\d]| (?:to|until|[ap]\.?m)\b)`)
	})
	// zoneOrEnd matches what follows a typed time rather than a printed one: an unknown zone, or the end of a range.
	zoneOrEnd = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?i)^ (?:[a-z/_()]+(?: time)?|\S+ [\d :./TZ+-]+)$`)
	})
)

// timeInLine returns the time or the range in a line that a program has printed, or "".
func timeInLine(line string) string {
	for _, form := range []*regexp.Regexp{inFirstColumn(), withDate(), inSyslog(), startsSentence(), inSentence()} {
		m := form.FindStringSubmatch(line)
		if m == nil {
			continue
		}
		before, rest, _ := strings.Cut(line, m[1])
		isTyped := before == "" && zoneOrEnd().MatchString(rest)
		if isTyped || moreOfTime().MatchString(rest) {
			return ""
		}
		return m[1]
	}
	return ""
}
