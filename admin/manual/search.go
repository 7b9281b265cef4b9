package manual

import (
	"cmp"
	"slices"
	"strings"
)

// Limits of a search. Anybody who reaches the console can search.
const (
	maxQuery   = 500 // bytes; the rest is ignored
	maxResults = 30
	// maxSearches run or wait at a time. The limit of connections doesn't cover them: a search outlasts its connection.
	maxSearches = 16
)

// The weights of a section's score, beside about 1 at most for the query's terms.
const (
	forPageName     = 3.0  // the query is the page's name in the table of contents
	forCommand      = 2.5  // instead of a lower score: the query is an error that names the section's command
	forWholeHeading = 2.0  // the query is the heading
	forHeading      = 0.8  // times that score, and the share of the heading that the query has
	forPassage      = 0.25 // times the share of the query that one passage has, with its headings
	forPhrase       = 0.3  // the section has all words of the query in a row
	// faint is a score from the terms up to which a section isn't read passage by passage. Most have only a common word.
	faint = 0.1

	internalsFactor = 0.5
	changelogFactor = 0.5 // so that today's behavior comes before its history
	alertsFactor    = 0.8 // for the runbook and the metrics, which mention everything but explain only their own subject
	languageFactor  = 0.8 // for the page of a language or framework that the query doesn't name
	curesFactor     = 1.5 // for the page of cures, if the query is an error that names a command
	repeatFactor    = 0.9 // for each better result from the same page
)

// result is a section that a search has found.
type result struct {
	*section
	Excerpt []piece
	score   float64
	exact   string // the text that has matched as a whole, or ""
}

// findings are the answer to a query.
type findings struct {
	Results []result
	Total   int
	Unknown []string // the query's words that no section has
}

// search returns the best sections for a text.
func (x *index) search(text string) findings {
	x.searching.Lock()
	defer x.searching.Unlock()

	q := x.read(text)
	results := x.rank(q)
	f := findings{Results: results[:min(len(results), maxResults)], Total: len(results), Unknown: q.unknown}
	for i, r := range f.Results {
		text := strings.Join(r.passages, " ")
		if x.byHref[r.Href()].subject == q.subject { // the whole section is the answer, so show its start
			r.exact = text
		}
		f.Results[i].Excerpt = x.excerpt(text, r.exact, q.marks)
	}
	return f
}

// rank returns all sections that match a query, the best first.
func (x *index) rank(q *query) (results []result) {
	command := x.namedCommand(q.text)
	for _, s := range x.sections {
		r := x.match(s, q)
		if command != nil && s.Page.Address == curesPage {
			r.score *= curesFactor
		}
		if s == command {
			r.score = max(r.score, forCommand)
		}
		if r.score > 0 {
			r.score *= s.Page.factor()
			results = append(results, r)
		}
	}
	byScore := func(a, b result) int { return cmp.Compare(b.score, a.score) }
	slices.SortStableFunc(results, byScore)

	factors := map[*page]float64{} // so that one page doesn't fill the first places
	for i, r := range results {
		factor := cmp.Or(factors[r.Page], 1)
		results[i].score *= factor
		factors[r.Page] = factor * repeatFactor
	}
	slices.SortStableFunc(results, byScore)
	return results
}

// factor returns how much the page's sections count.
func (p *page) factor() float64 {
	switch {
	case p.Part != nil && p.Part.Apart():
		return internalsFactor
	case p.Address == addressOf(changelogFile):
		return changelogFactor
	case p.Address == "RUNBOOK" || p.Address == "METRICS":
		return alertsFactor
	}
	return 1
}

// match scores a section.
func (x *index) match(s *indexed, q *query) result {
	r := result{section: s.section}
	for _, t := range q.terms {
		r.score += t.in(s) / q.weight
	}
	if r.score == 0 {
		return r
	}
	if r.score > faint {
		r.score += forPassage * s.bestPassage(q)
	}
	r.score *= 1 + forHeading*x.headingShare(s, q)
	if s.isForOtherLanguage(q) {
		r.score *= languageFactor
	}

	switch q.subject {
	case s.name:
		r.score += forPageName
	case s.subject:
		r.score += forWholeHeading
	}
	if s.says(q.phrase) {
		r.score += forPhrase
		r.exact = q.text
	}

	common, score := s.quoting(q.text)
	r.exact, r.score = cmp.Or(common, r.exact), r.score+score
	return r
}

// isForOtherLanguage reports whether the section is about a language or framework that a query doesn't name.
// Five pages say how to hold a lock, and would hide the one that holds for all.
func (s *indexed) isForOtherLanguage(q *query) bool {
	isSpecific := s.Page.Part != nil && s.Page.Part.Name == librariesPart && !slices.Contains(commonPages, s.Page.Address)
	if !isSpecific {
		return false
	}
	for _, t := range q.terms {
		for _, f := range t.forms {
			isNamed := f.phrase == s.heading || f.phrase != " lock " && s.title.has(f.phrase)
			if isNamed {
				return false
			}
		}
	}
	return true
}

// says reports whether a phrase has several words, and the section has them in a row.
func (s *indexed) says(p phrase) bool {
	isSeveralWords := p.count(" ") > 2
	has := func(passage phrase) bool { return passage.has(p) }
	return isSeveralWords && (has(s.heading) || slices.ContainsFunc(s.phrases, has))
}

// bestPassage returns the greatest share of a query that one passage has, together with the headings above it.
func (s *indexed) bestPassage(q *query) (share float64) {
	for _, passage := range s.phrases {
		weight := 0.0
		for _, t := range q.terms {
			weight += t.near(s, passage)
		}
		share = max(share, weight/q.weight)
	}
	return share
}

// headingShare returns the share of a heading that a query asks for. Rare words count more.
func (x *index) headingShare(s *indexed, q *query) float64 {
	const damping = 3.0 // without it, each heading of one common word would be a full match
	asked, all := 0.0, damping
	for word := range strings.FieldsSeq(string(s.subject)) {
		all += x.rarity(len(x.having[word]))
		asked += q.marks[word]
	}
	return asked / all
}
