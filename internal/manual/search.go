package manual

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"
	"sync"

	"github.com/ticketing-io/ticketing/internal/input"
)

// Limits of a search. Anybody who reaches the console can search.
const (
	maxQuery   = 500 // bytes; the rest is ignored
	maxResults = 30
	// maxSearches run or wait at a time. The limit of connections doesn't cover them: a search outlasts its connection.
	maxSearches = 16
)

// The weights of a section's score. Its words give it 1 at most, so each kind of exact match outweighs them.
const (
	forPageName     = 5.0 // the query is the page's name in the table of contents
	forWholeHeading = 4.0 // the query is the heading
	forMessage      = 3.0 // the query is inline code of the section, or is a message that contains it
	forHeadingStart = 2.5 // the heading begins with the query
	forHeadingPart  = 2.0 // the heading contains the query
	forHeadingWords = 1.0 // times the share of the query's words that the heading has
	forPhrase       = 0.7 // the text has the query's words in a row
	forTitleWords   = 0.3 // times the share of the query's words that the page's title has
	forExplained    = 1.0 // the section explains that inline code
	forCure         = 1.0 // and it is on the page of cures

	internalsFactor = 0.15
	// minShare is the share of the query's words that a section needs without an exact match.
	minShare = 0.5
)

// curesPage is the page that explains error messages.
const curesPage = "troubleshooting"

// index finds the sections for a query.
type index struct {
	sections []*indexed
	having   map[string][]occurrence // by stem
	length   float64                 // of the average section's phrase
	// searching lets one search run at a time, so that searches can't take more than one processor from the locks.
	searching sync.Mutex
}

// indexed is a section with the phrases of its parts.
type indexed struct {
	*section
	// name is that of a page in the table of contents, for its first section. It and the heading have no fillers.
	name, heading string
	title, body   string
	messages      []message
}

// message is inline code.
type message struct {
	quote // in lower case; "…" stands for anything
	// telling means that it can't be a part of a longer query by chance.
	telling bool
}

// occurrence says how often a section has a word.
type occurrence struct{ section, count int32 }

func newIndex(pages map[string]*page) *index {
	x := &index{having: map[string][]occurrence{}}
	for _, address := range slices.Sorted(maps.Keys(pages)) {
		if address == "" { // the table of contents would repeat each result
			continue
		}
		for _, s := range pages[address].sections {
			x.add(s)
		}
	}
	x.length /= float64(len(x.sections))
	return x
}

func (x *index) add(s *section) {
	in := &indexed{section: s, title: phrase(s.Page.Title()), heading: subject(phrase(s.Heading)), body: phrase(s.text)}
	if s.Level == 1 && s.Page.name != "" {
		in.name = subject(phrase(s.Page.name))
	}
	for _, q := range s.quotes {
		in.messages = append(in.messages, messageOf(q))
	}

	counts := map[string]int32{}
	for word := range strings.FieldsSeq(in.name + phrase(s.Heading) + in.body) {
		counts[word]++
	}
	for word, count := range counts {
		if x.having[word] == nil {
			word = strings.Clone(word)
		}
		x.having[word] = append(x.having[word], occurrence{int32(len(x.sections)), count})
	}
	x.sections = append(x.sections, in)
	x.length += float64(len(in.body))
}

func messageOf(q quote) message {
	const shortestTelling = 9 // bytes, as in "no_leader"
	q.text = strings.ToLower(q.text)
	isCommand := strings.HasPrefix(q.text, "ticketing ") || strings.HasPrefix(q.text, "-")
	return message{q, len(q.text) >= shortestTelling && strings.ContainsAny(q.text, " _") && !isCommand}
}

// within reports whether a text contains the message, as a pasted line with names and times does.
func (m message) within(text string) bool {
	for part := range strings.SplitSeq(m.text, "…") {
		if !strings.Contains(text, strings.TrimSpace(part)) {
			return false
		}
	}
	return m.telling
}

// query is what the user has typed. It is only text: no character has a meaning.
type query struct {
	text    string             // in lower case, with single spaces
	phrase  string             // with the last word completed
	subject string             // the phrase without fillers
	shares  map[string]float64 // of its known stems, with more for rare ones. They add up to 1
}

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

	q, unknown := x.read(text)
	shares, weights := x.weigh(q)
	var results []result
	for i, s := range x.sections {
		if shares[i] == 0 {
			continue
		}
		r := s.match(q)
		if r.exact == "" && shares[i] < minShare {
			continue
		}
		r.score += weights[i]
		if s.Page.Part != nil && s.Page.Part.Apart() {
			r.score *= internalsFactor
		}
		results = append(results, r)
	}

	slices.SortStableFunc(results, func(a, b result) int { return cmp.Compare(b.score, a.score) })
	f := findings{Results: results[:min(len(results), maxResults)], Total: len(results), Unknown: unknown}
	for i, r := range f.Results {
		f.Results[i].Excerpt = excerpt(r.text, r.exact, q.shares)
	}
	return f
}

// read returns the query for a text, and the words that no section has.
func (x *index) read(text string) (q *query, unknown []string) {
	text = strings.ToLower(strings.Join(strings.Fields(input.Truncate(text, maxQuery)), " "))
	text = strings.TrimPrefix(text, "ticketing ") // the heading of a command lacks it
	q = &query{text: text, phrase: phrase(text), shares: map[string]float64{}}
	for at, word := range words(text) {
		isKnown := x.having[strings.Fields(phrase(word))[0]] != nil
		if isKnown {
			continue
		}
		completed := ""
		if at+len(word) == len(text) { // only the last word can be unfinished, and complete reads the whole index
			completed = x.complete(stem(word))
		}
		if x.having[completed] != nil {
			q.phrase = phrase(text[:at]) + completed + " "
		} else {
			unknown = append(unknown, word)
		}
	}

	q.subject = subject(q.phrase)
	sum := 0.0
	for word := range strings.FieldsSeq(q.subject) {
		if sections := len(x.having[word]); sections > 0 && q.shares[word] == 0 {
			q.shares[word] = math.Log(1 + float64(len(x.sections))/float64(sections))
			sum += q.shares[word]
		}
	}
	for word := range q.shares {
		q.shares[word] /= sum
	}
	return q, unknown
}

// complete returns the most common stem of the words that begin like this one, or the word itself.
func (x *index) complete(start string) string {
	const longestEnding = len("nin") // "runnin" is longer than the stem of "running"
	best := start
	for word, sections := range x.having {
		isLonger := strings.HasPrefix(word, start)
		ending, isStem := strings.CutPrefix(start, word)
		lacksEnding := isStem && len(ending) <= longestEnding && len(word) > longestEnding
		isCommoner := cmp.Or(len(sections)-len(x.having[best]), cmp.Compare(best, word)) > 0
		if (isLonger || lacksEnding) && isCommoner {
			best = word
		}
	}
	return best
}

// weigh returns for each section the share of the query's words that it has, and their weight by BM25: repetitions
// count less and less, and more in a short section.
func (x *index) weigh(q *query) (shares, weights []float64) {
	const saturation, lengthEffect = 1.2, 0.5
	shares, weights = make([]float64, len(x.sections)), make([]float64, len(x.sections))
	for _, word := range slices.Sorted(maps.Keys(q.shares)) {
		for _, o := range x.having[word] {
			length := float64(len(x.sections[o.section].body)) / x.length
			count := float64(o.count)
			shares[o.section] += q.shares[word]
			weights[o.section] += q.shares[word] * count / (count + saturation*(1-lengthEffect+lengthEffect*length))
		}
	}
	return shares, weights
}

// match scores the section's heading and its exact matches.
func (s *indexed) match(q *query) result {
	r := result{section: s.section}
	switch {
	case s.name == q.subject:
		r.score += forPageName
	case s.heading == q.subject:
		r.score += forWholeHeading
	case strings.HasPrefix(s.heading, q.subject):
		r.score += forHeadingStart
	case strings.Contains(s.heading, q.subject):
		r.score += forHeadingPart
	}
	r.score += forHeadingWords*q.shareIn(s.heading) + forTitleWords*q.shareIn(s.title)

	isSeveralWords := strings.Count(q.phrase, " ") > 2
	if isSeveralWords && strings.Contains(s.body, q.phrase) {
		r.score += forPhrase
		r.exact = q.text
	}

	best := 0.0
	for _, m := range s.messages {
		common, score := m.match(q.text)
		isCure := s.Page.Address == curesPage && m.explained && score > 0
		if isCure {
			score += forCure
		}
		if score > best {
			r.exact, best = common, score
		}
	}
	r.score += best
	return r
}

// match scores a message that begins with a query or stands within it, and returns the text that they have in common.
func (m message) match(query string) (common string, score float64) {
	isPlainWord := !strings.ContainsAny(query, " _-.")
	rest, begins := strings.CutPrefix(m.text, query)
	switch {
	case isPlainWord:
		return "", 0
	case begins && (rest == "" || rest[0] == ' '):
		common = query
	case m.within(query):
		common = m.text
	default:
		return "", 0
	}

	score = forMessage + float64(len(common))/float64(len(query))
	if m.explained {
		score += forExplained
	}
	return common, score
}

// shareIn returns the share of the query's words that a phrase has.
func (q *query) shareIn(phrase string) (share float64) {
	for _, word := range slices.Compact(slices.Sorted(strings.FieldsSeq(phrase))) {
		share += q.shares[word]
	}
	return share
}
