package manual

import (
	"maps"
	"math"
	"slices"
	"strings"
	"sync"
)

// How many occurrences in a section's text a word is worth in its other parts.
const (
	inHeading = 4.0
	inTitle   = 1.0
	inLinks   = 1.0
)

// index finds the sections for a query.
//
// It uses no search library, because the vocabulary decides what is found, and Bleve's initializers would slow each run.
// A library in the browser would need the whole manual there, and a script.
type index struct {
	sections   []*indexed
	byHref     map[string]*indexed
	having     map[string][]*indexed // by stem
	length     float64               // of the average section's text
	stemmer    stemmer
	vocabulary vocabulary
	// searching lets one search run at a time, so that searches can't take more than one processor from the locks.
	searching sync.Mutex
}

// indexed is a section with the phrases of its parts.
type indexed struct {
	*section
	number   int    // in the index
	name     phrase // of the page in the table of contents, for its first section. It has no fillers
	heading  phrase
	subject  phrase   // the heading without fillers
	title    phrase   // the page's name, and the headings above this one
	links    phrase   // the words with which other sections link to this one
	phrases  []phrase // of the passages
	length   float64  // of the passages
	messages []message
}

func newIndex(pages map[string]*page) *index {
	x := &index{byHref: map[string]*indexed{}, having: map[string][]*indexed{}, stemmer: stemmer{}}
	links := linkTexts(pages)
	for _, address := range slices.Sorted(maps.Keys(pages)) {
		if address == "" { // the table of contents would repeat each result
			continue
		}
		for i, s := range pages[address].sections {
			x.add(s, s.Page.above(i), links[s.Href()])
		}
	}
	x.length /= float64(len(x.sections))
	x.vocabulary = readVocabulary(vocabularyText)
	return x
}

// above returns the page's name in the table of contents, and the headings below which one of its sections stands.
func (p *page) above(number int) string {
	text, level := p.name, p.sections[number].Level
	for _, s := range slices.Backward(p.sections[:number]) {
		isParent := s.Level < level
		if isParent && s.Heading != p.name {
			text += " " + s.Heading
		}
		level = min(level, s.Level)
	}
	return text
}

// linkTexts returns the different texts of the links to each section, by its Href. They often have other words than it.
func linkTexts(pages map[string]*page) map[string][]string {
	texts := map[string][]string{}
	for _, p := range pages {
		for _, s := range p.sections {
			for _, l := range s.links {
				texts[l.href] = append(texts[l.href], strings.ToLower(s.describe(l)))
			}
		}
	}
	for href, all := range texts {
		slices.Sort(all)
		texts[href] = slices.Compact(all)
	}
	return texts
}

// describe returns what a section says about the target of its link: the link's text, or its whole line in the table of contents.
func (s *section) describe(l link) string {
	line := slices.IndexFunc(s.passages, func(line string) bool { return strings.HasPrefix(line, l.text) })
	if s.Page.Address != "" || line < 0 {
		return l.text
	}
	return s.passages[line]
}

// add indexes a section, with the text above it and those of the links to it.
func (x *index) add(from *section, above string, links []string) {
	s := &indexed{section: from, number: len(x.sections), heading: x.stemmer.phrase(from.Heading)}
	s.subject, s.title, s.links = s.heading.subject(), x.stemmer.phrase(above), x.stemmer.phrase(strings.Join(links, " "))
	if s.Level == 1 {
		s.name = x.stemmer.phrase(s.Page.name).subject()
	}
	for _, text := range from.passages {
		s.phrases = append(s.phrases, x.stemmer.phrase(text))
		s.length += float64(len(text))
	}
	for _, q := range s.quotes {
		s.messages = append(s.messages, messageOf(q))
	}

	for _, part := range append([]phrase{s.heading, s.title, s.links}, s.phrases...) {
		for _, word := range part.stems() {
			having := x.having[word]
			isNoted := len(having) > 0 && having[len(having)-1] == s
			if !isNoted {
				x.having[word] = append(having, s)
			}
		}
	}
	x.sections = append(x.sections, s)
	x.byHref[s.Href()] = s
	x.length += s.length
}

// weigh returns a phrase's weight in each section, from 0 to 1, and how many sections have it.
// The formula is BM25F: repetitions count less and less, and more in a short section or a heading.
func (x *index) weigh(p phrase) (weights []float64, sections int) {
	const saturation, lengthEffect, shortest, mostLinks = 2.0, 0.7, 0.5, 2
	weights = make([]float64, len(x.sections))
	rarest := slices.MinFunc(p.stems(), func(a, b string) int { return len(x.having[a]) - len(x.having[b]) })
	for _, s := range x.having[rarest] {
		count := 0.0
		for _, passage := range s.phrases {
			count += passage.count(p)
		}
		count /= 1 - lengthEffect + lengthEffect*max(shortest, s.length/x.length)
		count += inHeading*min(1, s.heading.count(p)) + inTitle*min(1, s.title.count(p)) + inLinks*min(mostLinks, s.links.count(p))
		if count > 0 {
			weights[s.number] = count / (count + saturation)
			sections++
		}
	}
	return weights, sections
}

// rarity returns the weight of a word that so many sections have.
func (x *index) rarity(sections int) float64 {
	// An everyday word that the manual has once by chance must not outweigh the rest of a question.
	const damping, flattening = 3, 0.6
	return math.Pow(math.Log(1+float64(len(x.sections))/float64(sections+damping)), flattening)
}
