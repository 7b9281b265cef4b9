package corpus

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
)

// row has the fields of a row of GET /problems that version 0.8.0 has released, as far as the scoring reads them.
type row struct {
	Title, Where, Who, Summary, Detail string
	Current, Neutral                   bool
	From                               int64 `json:"from_ms"`
	To                                 int64 `json:"to_ms"`
	Count                              int
	Unit                               string
	AtLeast                            bool `json:"at_least"`
	Keys, Programs                     []string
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

func (r *row) namesProgram(p *program) bool {
	text := r.text()
	return mentions(text, p.word) || slices.ContainsFunc(p.pods, r.namesPod)
}

func (r *row) namesPod(p *pod) bool { return mentions(r.text(), p.host) }

var clauseEnd = regexp.MustCompile(`\n|[.;] |, (against|but|compared|unlike|while) `)

// singlesOut reports whether a clause names a pod without the other pods of its program. A list of all says nothing.
func (r *row) singlesOut(p *pod) bool {
	return slices.ContainsFunc(clauseEnd.Split(r.text(), -1), func(clause string) bool {
		isOtherPod := func(other *pod) bool { return other != p && mentions(clause, other.host) }
		return mentions(clause, p.host) && !slices.ContainsFunc(p.program.pods, isOtherPod)
	})
}

func (r *row) namesKey(key string) bool { return mentions(r.text(), key) }

func (r *row) states(m mechanism) bool { return m.words.MatchString(r.text()) }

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
func (r *row) explains(c *cause) bool {
	hasNames := all(c.programs, r.namesProgram) && all(c.pods, r.singlesOut) && all(c.keys, r.namesKey)
	return hasNames && all(c.mechanisms, r.states)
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

// verdict is the score of one workload with one seed. The lists describe one mistake each.
type verdict struct {
	Workload string
	Seed     uint64
	Findings []finding

	Rows, Neutral int // Rows includes the neutral ones
	IsHealthy     bool
	IsClean       bool // it is healthy, and its list is as empty as it should be

	WrongBlame, WrongCounts, WrongTense []string
	CheckedCounts, UncheckedCounts      int
}

// score compares the rows with the truth.
func score(o *outcome) verdict {
	v := verdict{Rows: len(o.rows), IsHealthy: len(o.truths) == 0}
	for _, t := range o.truths {
		v.addFinding(o, t)
	}
	for i := range o.rows {
		r := &o.rows[i]
		if r.Neutral {
			v.Neutral++
		}
		if mistake := o.wrongBlame(r); mistake != "" {
			v.WrongBlame = append(v.WrongBlame, r.Title+": "+mistake)
		}
		if o.isStale(r) {
			v.WrongTense = append(v.WrongTense, r.Title+": it is marked as current, but has ended")
		}
		v.addCounts(o, r)
	}
	onlyListsChanges := o.hasChange && v.Neutral == v.Rows
	v.IsClean = v.IsHealthy && (v.Rows == 0 || onlyListsChanges)
	return v
}

func (v *verdict) addFinding(o *outcome, t *truth) {
	f := finding{Story: t.story, Grade: unlisted, NoTrace: t.noTrace}
	var about, explaining []*row
	for i := range o.rows {
		r := &o.rows[i]
		if !r.isAbout(t, o.readAt) {
			continue
		}
		about = append(about, r)
		if r.explains(&t.cause) {
			explaining = append(explaining, r)
		}
	}
	switch {
	case len(explaining) > 0 && !t.noTrace:
		f.Grade, f.Harmless = named, all(explaining, func(r *row) bool { return r.Neutral })
	case len(about) > 0:
		f.Grade = listed
	}
	v.Findings = append(v.Findings, f)

	looksOver := len(about) > 0 && all(about, func(r *row) bool { return !r.Current })
	if t.ongoing && looksOver {
		v.WrongTense = append(v.WrongTense, t.story+": it is still happening, but no row is marked as current")
	}
}

// staleAfter is how long after its last harm a problem may still be shown as current.
const staleAfter = 2 * time.Minute

// isStale reports whether a row is marked as current, although all the problems that it is about have ended.
func (o *outcome) isStale(r *row) bool {
	about := o.truthsOf(r)
	hasEnded := func(t *truth) bool { return !t.ongoing && o.readAt.Sub(t.span().to) > staleAfter }
	return r.Current && len(about) > 0 && all(about, hasEnded)
}

func (o *outcome) truthsOf(r *row) []*truth {
	return slices.DeleteFunc(slices.Clone(o.truths), func(t *truth) bool { return !r.isAbout(t, o.readAt) })
}

// wrongBlame describes how a row points away from the cause, or returns "". A row that has the true cause may mention
// anything else, for example to compare it.
func (o *outcome) wrongBlame(r *row) string {
	about := o.truthsOf(r)
	if slices.ContainsFunc(about, func(t *truth) bool { return r.explains(&t.cause) }) {
		return ""
	}
	for _, t := range about {
		if at := slices.IndexFunc(t.cause.ruledOut, r.states); at >= 0 {
			return fmt.Sprintf("it blames %s for %s", t.cause.ruledOut[at].name, t.story)
		}
	}
	namesCulprit := func(t *truth) bool { return slices.ContainsFunc(t.cause.culprits(), r.namesPod) }
	if r.Neutral || slices.ContainsFunc(about, namesCulprit) {
		return ""
	}
	during := r.span(o.readAt).widened(timeMargin)
	for _, l := range o.ledgers {
		for _, p := range l.programs {
			for _, one := range p.pods {
				if r.namesPod(one) && !l.involves(one, during) {
					return "it names " + one.host + ", which neither suffered nor caused any harm at that time"
				}
			}
		}
	}
	return ""
}

func (l *ledger) involves(p *pod, during span) bool {
	return slices.ContainsFunc(l.harms, func(h harm) bool {
		return h.overlaps(during) && (h.pod == p || slices.Contains(h.by, p))
	})
}
