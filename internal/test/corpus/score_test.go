package corpus

import (
	"regexp"
	"slices"
	"strings"
	"time"
)

// row has the released fields of a row of GET /problems, as far as the scoring reads them.
type row struct {
	ID, Kind                           string
	Title, Where, Who, Summary, Detail string
	Current, Neutral                   bool
	From                               int64 `json:"from_ms"`
	To                                 int64 `json:"to_ms"`
	Count                              int
	Unit                               string
	AtLeast                            bool `json:"at_least"`
	Keys, Programs                     []string
	HasPage                            bool `json:"has_page"`
	Concern                            *concern

	page, lastPage *row   // what its link opened when the list was read, and at the end; nil if nothing
	whole          string // for the row on a page, that page's JSON
}

type concern struct {
	Severe   bool
	Incident *struct{}
}

// text returns what a person can read in the row once it is expanded.
func (r *row) text() string {
	return strings.Join([]string{r.Title, r.Where, r.Who, r.Summary, r.Detail}, "\n")
}

// span returns the row's time. A row without times is about the present.
func (r *row) span(now time.Time) span {
	if r.From == 0 {
		return span{now, now}
	}
	return span{time.UnixMilli(r.From), time.UnixMilli(r.To)}
}

// mentions reports whether a text has a name, and not just a longer name that contains it.
func mentions(text, name string) bool {
	isPartOfName := func(at int) bool {
		return at >= 0 && at < len(text) && strings.IndexByte(digits+"abcdefghijklmnopqrstuvwxyz", text[at]) >= 0
	}
	for at := 0; ; at++ {
		next := strings.Index(text[at:], name)
		if next < 0 {
			return false
		}
		at += next
		if !isPartOfName(at-1) && !isPartOfName(at+len(name)) {
			return true
		}
	}
}

// matcherOf returns a test for keys. A star in a pattern matches any text, as on the page to which a row links.
func matcherOf(patterns ...string) func(key string) bool {
	var choices []string
	for _, p := range patterns {
		choices = append(choices, strings.ReplaceAll(regexp.QuoteMeta(p), `\*`, ".*"))
	}
	return regexp.MustCompile("^(" + strings.Join(choices, "|") + ")$").MatchString
}

func (r *row) keyMatcher() func(key string) bool {
	return matcherOf(append([]string{r.Where}, r.Keys...)...)
}

func (r *row) namesProgram(p *program) bool {
	text := r.text()
	return mentions(text, p.word) || slices.ContainsFunc(p.pods, r.namesPod)
}

func (r *row) namesPod(p *pod) bool { return p.isIn(r.text()) }

// isIn reports whether a text has the name of a pod, or of the one that it has replaced in a harmless deploy.
func (p *pod) isIn(text string) bool {
	return mentions(text, p.host) || p.formerHost != "" && mentions(text, p.formerHost)
}

var clauseEnd = regexp.MustCompile(`\n|[.;] |, (against|but|compared|unlike|while) `)

// singlesOut reports whether a clause names a pod without the other pods of its program. A list of all says nothing.
func (r *row) singlesOut(p *pod) bool {
	return slices.ContainsFunc(clauseEnd.Split(r.text(), -1), func(clause string) bool {
		isOtherPod := func(other *pod) bool { return other != p && other.isIn(clause) }
		return p.isIn(clause) && !slices.ContainsFunc(p.program.pods, isOtherPod)
	})
}

func (r *row) hasOnPage(p *program) bool { return r.page != nil && mentions(r.page.whole, p.word) }

func (r *row) namesKey(key string) bool { return mentions(r.text(), key) }

func (r *row) states(m mechanism) bool { return m.words.MatchString(r.text()) }

// leadsWith is like states, but leaves out the detail, which has the advice.
func (r *row) leadsWith(m mechanism) bool { return m.words.MatchString(r.Title + "\n" + r.Summary) }

func all[T any](list []T, isTrue func(T) bool) bool {
	return !slices.ContainsFunc(list, func(item T) bool { return !isTrue(item) })
}

// timeMargin is how far a row's time may lie from that of its problem.
const timeMargin = 30 * time.Second

// isAbout reports whether a row has the time of a problem, and one of the keys or programs of its story.
func (r *row) isAbout(t *truth, now time.Time) bool {
	if !r.span(now).overlaps(t.span().widened(timeMargin)) {
		return false
	}
	if t.ofServer {
		return true
	}
	listed := strings.Join(r.Programs, "\n")
	for _, p := range t.ledger.programs {
		if r.namesProgram(p) || mentions(listed, p.word) {
			return true
		}
	}
	matchesAll := func(pattern string) bool { return strings.Trim(pattern, "*") == "" }
	matches := matcherOf(slices.DeleteFunc(append([]string{r.Where}, r.Keys...), matchesAll)...)
	return slices.ContainsFunc(t.ledger.requests, func(c call) bool { return matches(c.key) }) ||
		slices.ContainsFunc(t.harms, func(h harm) bool { return matches(h.key) })
}

// explains reports whether a row has every part of a cause.
func (r *row) explains(c *cause) bool { return r.namesAll(c) && all(c.mechanisms, r.states) }

func (r *row) namesAll(c *cause) bool {
	return all(c.programs, r.namesProgram) && all(c.pods, r.singlesOut) && all(c.keys, r.namesKey)
}

// grade says how much the list reveals about a problem.
type grade string

const (
	unlisted grade = "unlisted"
	listed   grade = "listed" // a row is about it, but no single row has the whole cause
	named    grade = "named"
)

// finding is the verdict on one problem.
type finding struct {
	Story    string
	Grade    grade
	Harmless bool // only neutral rows name its cause
	NoTrace  bool
}

// verdict is the score of one workload with one disturbance and one seed.
type verdict struct {
	Workload, Disturbance string
	Seed                  uint64
	Findings              []finding // at the last reading, like the numbers of rows

	Rows, Neutral int // Rows includes the neutral ones
	IsHealthy     bool
	IsClean       bool // it is healthy, and its list is as empty as it should be

	Mistakes                       []mistake // of all readings
	CheckedCounts, UncheckedCounts int
}

// score compares the rows with the truth.
func score(o *outcome) verdict {
	v := verdict{Rows: len(o.rows), IsHealthy: len(o.truths) == 0}
	for _, earlier := range o.earlier {
		then := *o
		then.reading = earlier
		v.checkRows(&then)
		v.checkLinks(&then, o.readAt)
	}
	v.checkRows(o)
	for _, t := range o.truths {
		v.Findings = append(v.Findings, o.findingOf(t))
	}
	v.IsClean = v.IsHealthy
	for i := range o.rows {
		r := &o.rows[i]
		v.Neutral += oneIf(r.Neutral)
		isJustified := r.Neutral && o.hasChange || o.isOfDisturbance(r)
		v.IsClean = v.IsClean && isJustified
	}
	return v
}

func (o *outcome) findingOf(t *truth) finding {
	f := finding{Story: t.story, Grade: unlisted, NoTrace: t.noTrace}
	about := o.rowsAbout(t)
	explaining := slices.DeleteFunc(slices.Clone(about), func(r *row) bool {
		return !r.explains(&t.cause) || !all(t.cause.onPage, r.hasOnPage)
	})
	switch {
	case len(explaining) > 0 && !t.noTrace:
		f.Grade, f.Harmless = named, all(explaining, func(r *row) bool { return r.Neutral })
	case len(about) > 0:
		f.Grade = listed
	}
	return f
}

func (o *outcome) rowsAbout(t *truth) (about []*row) {
	for i := range o.rows {
		if o.rows[i].isAbout(t, o.readAt) {
			about = append(about, &o.rows[i])
		}
	}
	return about
}

func (o *outcome) truthsOf(r *row) []*truth {
	return slices.DeleteFunc(slices.Clone(o.truths), func(t *truth) bool { return !r.isAbout(t, o.readAt) })
}
