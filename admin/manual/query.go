package manual

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/internal/base/input"
)

// The weights of terms, beside 1 for a word that the user has typed.
const (
	forPair         = 0.3 // two typed words in a row
	forPartOfPhrase = 0.4 // a word of a phrase that the vocabulary translates
	forTranslation  = 0.9
	// mostForTranslation keeps a rare word of the manual from outweighing the common one that the user has typed.
	mostForTranslation = 1.5
	forFurtherForms    = 0.3 // that a section has beside its best one
)

// maxTerms bounds the time of a search. A pasted message has its cause first, and then advice.
const maxTerms = 40

// query is what the user has typed. It is only text: no character has a meaning.
type query struct {
	text    string // in lower case, with single spaces
	phrase  phrase // with the last word completed
	subject phrase // without fillers
	terms   []term
	weight  float64            // of all terms
	marks   map[string]float64 // the stems that an excerpt marks, with more for rare ones
	unknown []string           // the words that neither the manual nor the vocabulary has
}

// term is one thing that a query asks for. A section may have it in any of its forms.
type term struct {
	typed  phrase
	forms  []form
	weight float64 // of its best form
}

// form is a word or phrase of the manual.
type form struct {
	phrase
	weight   float64   // more for a rare one
	sections []float64 // its weight in each, by number
}

// read returns the query for a text.
func (x *index) read(text string) *query {
	text = strings.ToLower(strings.Join(strings.Fields(input.Truncate(text, maxQuery)), " "))
	q := &query{text: text, marks: map[string]float64{}}
	stems := x.stemsOf(q)
	q.phrase = join(stems)
	q.subject = q.phrase.subject()

	for rest := stems; len(rest) > 0; {
		meant, length := x.vocabulary.translate(rest)
		typed := join(rest[:length])
		if meant != nil || q.subject.has(typed) {
			x.ask(q, 1, typed, meant)
		}
		rest = rest[length:]
	}
	for _, word := range q.subject.stems() { // only those within a translated phrase are new
		x.ask(q, forPartOfPhrase, join([]string{word}), nil)
	}
	for i := 1; i < len(stems); i++ {
		pair := stems[i-1 : i+1]
		if !slices.ContainsFunc(pair, isFiller) {
			x.ask(q, forPair, join(pair), nil)
		}
	}
	return q
}

// stemsOf returns the stems of a query's text. It completes the last word, and notes the unknown ones.
func (x *index) stemsOf(q *query) (stems []string) {
	text := strings.TrimPrefix(q.text, "ticketing ") // the heading of a command lacks it
	for at, word := range words(text) {
		stemmed := stem(word)
		isLast := at+len(word) == len(text) // only that word can be unfinished, and complete reads the whole index
		if isLast && !x.knows(stemmed) {
			stemmed = x.complete(stemmed)
		}
		if !x.knows(stemmed) {
			q.unknown = append(q.unknown, word)
		}
		stems = append(stems, stemmed)
	}
	return stems
}

func (x *index) knows(stem string) bool {
	return x.having[stem] != nil || x.vocabulary[join([]string{stem})] != nil || isFiller(stem)
}

// complete returns the most common stem of the words that begin like this one, or the word itself.
func (x *index) complete(start string) string {
	const shortestStem, longestEnding = len("notif"), len("icatio") // "notificatio" is longer than the stem of "notification"
	best := start
	for word, sections := range x.having {
		isLonger := strings.HasPrefix(word, start)
		ending, isStem := strings.CutPrefix(start, word)
		lacksEnding := isStem && len(ending) <= longestEnding && len(word) >= shortestStem
		isCommoner := cmp.Or(len(sections)-len(x.having[best]), cmp.Compare(best, word)) > 0
		if (isLonger || lacksEnding) && isCommoner {
			best = word
		}
	}
	return best
}

// ask adds a term to a query, unless the query has it already, or the manual has none of its forms.
func (x *index) ask(q *query, weight float64, typed phrase, meant []phrase) {
	isAsked := slices.ContainsFunc(q.terms, func(t term) bool { return t.typed == typed })
	if isAsked || len(q.terms) == maxTerms {
		return
	}

	t := term{typed: typed}
	most := math.Inf(1)
	for _, p := range append([]phrase{typed}, meant...) {
		weights, sections := x.weigh(p)
		if sections == 0 {
			continue
		}
		f := form{p, weight * x.rarity(sections), weights}
		if p == typed {
			most = mostForTranslation * f.weight
		} else {
			f.weight = min(most, forTranslation*f.weight)
		}
		t.forms, t.weight = append(t.forms, f), max(t.weight, f.weight)
		for _, word := range p.subject().stems() {
			q.marks[word] = x.rarity(len(x.having[word]))
		}
	}
	if t.forms != nil {
		q.terms, q.weight = append(q.terms, t), q.weight+t.weight
	}
}

// in returns the term's weight in a section.
func (t term) in(s *indexed) float64 {
	best, sum := 0.0, 0.0
	for _, f := range t.forms {
		weight := f.weight * f.sections[s.number]
		best, sum = max(best, weight), sum+weight
	}
	return best + forFurtherForms*(sum-best)
}

// near returns the weight of the term's best form in a passage of a section, or in the headings above it.
func (t term) near(s *indexed, passage phrase) (weight float64) {
	for i := range t.forms {
		f := &t.forms[i]
		mayBeBetter := f.sections[s.number] > 0 && f.weight > weight
		if mayBeBetter && (passage.has(f.phrase) || s.heading.has(f.phrase) || s.title.has(f.phrase)) {
			weight = f.weight
		}
	}
	return weight
}
