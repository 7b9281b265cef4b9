package manual

import "strings"

// The length of an excerpt in words, and how many of them stand before the match.
const (
	excerptWords = 40
	leadingWords = 8
)

// piece is a part of an excerpt.
type piece struct {
	Text   string
	Marked bool // it is a word of the query
}

// excerpt returns the part of a text around its exact match, or else the part with the most of the query's words.
func (x *index) excerpt(text, exact string, shares map[string]float64) []piece {
	var starts, ends []int
	var stems []string
	for at, word := range words(text) {
		starts, ends, stems = append(starts, at), append(ends, at+len(word)), append(stems, x.stemmer.stem(word))
	}
	if len(stems) == 0 {
		return nil
	}

	first := max(0, bestPlace(stems, phraseOf(exact), shares)-leadingWords)
	last := min(len(stems), first+excerptWords) - 1
	var pieces []piece
	from := 0
	if first > 0 {
		pieces, from = []piece{{Text: "… "}}, starts[first]
	}
	for i := first; i <= last; i++ {
		if shares[stems[i]] > 0 {
			before, word := text[from:starts[i]], text[starts[i]:ends[i]]
			pieces = append(pieces, piece{Text: before}, piece{Text: word, Marked: true})
			from = ends[i]
		}
	}
	if last == len(stems)-1 {
		return append(pieces, piece{Text: text[from:]})
	}
	return append(pieces, piece{Text: text[from:ends[last]] + " …"})
}

// bestPlace returns the number of the word with which the match begins.
func bestPlace(stems []string, exact phrase, shares map[string]float64) (place int) {
	before, _, found := strings.Cut(string(join(stems)), string(exact))
	if found && exact != "" {
		return strings.Count(before, " ")
	}

	best := 0.0
	seen := map[string]bool{}
	for i, word := range stems {
		if shares[word] == 0 {
			continue
		}
		clear(seen)
		share := 0.0
		for _, near := range stems[i:min(len(stems), i+excerptWords-leadingWords)] {
			if shares[near] > 0 && !seen[near] {
				seen[near] = true
				share += shares[near]
			}
		}
		const rounding = 1e-9
		if share > best+rounding {
			best, place = share, i
		}
	}
	return place
}
