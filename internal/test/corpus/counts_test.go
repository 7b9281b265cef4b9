package corpus

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// countMargin allows for events at the edges of a row's time, which the server collects once a second.
const countMargin = 2 * time.Second

// meaningsOf returns what a number with a unit can count in a row: each entry is a set of symptoms. It returns nothing
// for a number that depends on a threshold of the server's own, such as that of long waits.
func meaningsOf(r *row, unit string) [][]symptom {
	switch {
	case unit == "request", unit == "try", unit == "attempt":
		return [][]symptom{{timedOut}, {refused}, {timedOut, refused}}
	case unit == "timeout":
		return [][]symptom{{timedOut}}
	case unit == "lock":
		return [][]symptom{{lost}, {lost, ranOut}}
	case unit == "error", (unit == "hold" || unit == "run") && failedTitle.MatchString(r.Title):
		return [][]symptom{{failed}}
	}
	return nil
}

var (
	failedTitle = regexp.MustCompile(`(?i)error|fail`)
	// shareOfAll matches "4 of 11 requests" and "4 of about 900 requests".
	shareOfAll = regexp.MustCompile(`(\d[\d,]*) of (about )?(\d[\d,]*) (request|hold|run)s`)
	// explainedShare matches "That explains 10 of 15".
	explainedShare = regexp.MustCompile(`explains (\d[\d,]*) of`)
)

// bounds are the lowest and the highest number that the ledger allows.
type bounds struct{ low, high int }

func (b bounds) allow(n int, atLeast bool) bool { return n <= b.high && (atLeast || n >= b.low) }

// scope is one way to read which calls a row is about.
type scope struct {
	span
	hasKey func(string) bool
	hasPod func(*pod) bool
}

// add counts a call. The server may date it by its start or by its end.
func (s *scope) add(b *bounds, c *call) {
	if !c.overlaps(s.widened(countMargin)) || !s.hasKey(c.key) || !s.hasPod(c.pod) {
		return
	}
	b.high++
	if s.widened(-countMargin).contains(c.span) {
		b.low++
	}
}

// scopesOf returns the readings of a row. Its keys are those in its place, if that is a key or a pattern. Its clients
// can be all, those of its programs, or the ones that it names. Its time can be its own, or the list's range.
func (o *outcome) scopesOf(r *row) (list []scope) {
	hasKey := matcherOf(r.Where)
	isUsed := func(l *ledger) bool {
		return slices.ContainsFunc(l.requests, func(c call) bool { return hasKey(c.key) })
	}
	if !slices.ContainsFunc(o.ledgers, isUsed) {
		hasKey = matcherOf("*")
		if len(r.Keys) > 0 {
			hasKey = matcherOf(r.Keys...)
		}
	}
	listed := strings.Join(r.Programs, "\n")
	isNamed := map[*pod]bool{}
	for _, l := range o.ledgers {
		for _, p := range l.programs {
			for _, one := range p.pods {
				isNamed[one] = r.namesPod(one)
			}
		}
	}
	for _, during := range []span{r.span(o.readAt), {o.readAt.Add(-o.readSince), o.readAt}} {
		list = append(list,
			scope{during, hasKey, func(*pod) bool { return true }},
			scope{during, hasKey, func(p *pod) bool { return mentions(listed, p.program.word) }},
			scope{during, hasKey, func(p *pod) bool { return mentions(r.Who, p.program.word) }},
			scope{during, hasKey, func(p *pod) bool { return isNamed[p] }},
		)
	}
	return list
}

func (o *outcome) countHarms(s *scope, symptoms []symptom) (b bounds) {
	for _, l := range o.ledgers {
		for i := range l.harms {
			if slices.Contains(symptoms, l.harms[i].symptom) {
				s.add(&b, &l.harms[i].call)
			}
		}
	}
	return b
}

// countAll counts the requests, or for another unit, the holds.
func (o *outcome) countAll(s *scope, unit string) (b bounds) {
	for _, l := range o.ledgers {
		if unit == "request" {
			for i := range l.requests {
				s.add(&b, &l.requests[i])
			}
			continue
		}
		for _, holds := range l.holds {
			for _, h := range holds {
				s.add(&b, h)
			}
		}
	}
	return b
}

// figure is a number in a row.
type figure struct {
	count   int
	of      int  // 0 unless it is a share
	isRough bool // the total is an estimate
	unit    string
	atLeast bool
}

// figuresOf returns a row's count, and the first share in its summary. Later ones describe a baseline, or only
// the latest repeat.
func figuresOf(r *row) (list []figure) {
	if r.Count > 0 {
		list = append(list, figure{count: r.Count, unit: r.Unit, atLeast: r.AtLeast})
	}
	whole, _, _ := strings.Cut(r.Summary, "Still happening:")
	if match := shareOfAll.FindStringSubmatch(whole); match != nil {
		share := figure{count: numberIn(match[1]), of: numberIn(match[3]), isRough: match[2] != "", unit: match[4]}
		list = append(list, share)
	}
	return list
}

func numberIn(text string) int {
	n, _ := strconv.Atoi(strings.ReplaceAll(text, ",", "")) // a regular expression has checked it
	return n
}

// fitsTotal allows an estimate to be off by a quarter.
func (f figure) fitsTotal(b bounds) bool {
	if f.isRough {
		b = bounds{b.low - b.low/4, b.high + b.high/4}
	}
	return b.allow(f.of, false)
}

// overstatedShare describes a culprit that is said to explain more timeouts than it had a part in, or returns "".
func (o *outcome) overstatedShare(r *row) string {
	match := explainedShare.FindStringSubmatch(r.Summary)
	if match == nil || r.Title != "Timeouts" {
		return ""
	}
	isBlamed := func(p *pod) bool { return mentions(r.Summary, p.program.word) }
	during, blocked := r.span(o.readAt).widened(countMargin), 0
	for _, l := range o.ledgers {
		for _, h := range l.harms {
			blocked += oneIf(h.symptom == timedOut && h.overlaps(during) && slices.ContainsFunc(h.by, isBlamed))
		}
	}
	if numberIn(match[1]) <= blocked {
		return ""
	}
	return fmt.Sprintf("it says that the culprit explains %s timeouts, but it blocked only %d", match[1], blocked)
}

// isRight reports whether any reading of a row makes a figure true.
func (o *outcome) isRight(f figure, scopes []scope, meanings [][]symptom) bool {
	for i := range scopes {
		s := &scopes[i]
		hasCount := func(symptoms []symptom) bool { return o.countHarms(s, symptoms).allow(f.count, f.atLeast) }
		hasTotal := f.of == 0 || f.fitsTotal(o.countAll(s, f.unit))
		if hasTotal && slices.ContainsFunc(meanings, hasCount) {
			return true
		}
	}
	return false
}

// addCounts checks the figures of a row. A row counts as wrong at most once.
func (v *verdict) addCounts(o *outcome, r *row) {
	figures := figuresOf(r)
	if len(figures) == 0 {
		return
	}
	figures = slices.DeleteFunc(figures, func(f figure) bool { return meaningsOf(r, f.unit) == nil })
	if len(figures) == 0 {
		v.UncheckedCounts++
		return
	}
	v.CheckedCounts++
	scopes := o.scopesOf(r)
	for _, f := range figures {
		meanings := meaningsOf(r, f.unit)
		if o.isRight(f, scopes, meanings) {
			continue
		}
		said := fmt.Sprint(f.count)
		measured := fmt.Sprint(o.countHarms(&scopes[0], meanings[len(meanings)-1]))
		if f.of > 0 {
			said += fmt.Sprint(" of ", f.of)
			measured += fmt.Sprint(" of ", o.countAll(&scopes[0], f.unit))
		}
		v.addMistake(o, trueNumber, r, fmt.Sprintf("it says %s (%s), but the clients counted %s", said, f.unit, measured))
		return
	}
}

func (b bounds) String() string {
	if b.low == b.high {
		return fmt.Sprint(b.low)
	}
	return fmt.Sprintf("%d-%d", b.low, b.high)
}
