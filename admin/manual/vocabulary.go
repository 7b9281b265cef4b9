package manual

import (
	_ "embed" // for the vocabulary
	"slices"
	"strings"
)

//go:embed vocabulary.txt
var vocabularyText string

// longestTyped is the number of words in the longest phrase that the vocabulary can translate.
const longestTyped = 5

// vocabulary has the manual's words for those that people type.
type vocabulary map[phrase][]phrase

// readVocabulary reads the format that vocabulary.txt describes.
func readVocabulary(text string) vocabulary {
	v, known := vocabulary{}, stemmer{}
	for line := range strings.Lines(text) {
		left, right, isEntry := strings.Cut(line, ":")
		if !isEntry || strings.HasPrefix(line, "#") {
			continue
		}
		for typed := range strings.SplitSeq(left, ",") {
			for meant := range strings.SplitSeq(right, ",") {
				v.add(known.phrase(typed), known.phrase(meant))
			}
		}
	}
	return v
}

func (v vocabulary) add(typed, meant phrase) {
	isNew := meant != typed && !slices.Contains(v[typed], meant)
	if isNew {
		v[typed] = append(v[typed], meant)
	}
}

// translate returns the manual's words for the longest known phrase with which some stems begin, and that phrase's length.
// Without one, it returns no words and 1.
func (v vocabulary) translate(stems []string) (meant []phrase, length int) {
	for length := min(len(stems), longestTyped); length > 0; length-- {
		meant := v[join(stems[:length])]
		if meant != nil {
			return meant, length
		}
	}
	return nil, 1
}
