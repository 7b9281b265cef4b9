package manual

import (
	"cmp"
	"iter"
	"slices"
	"strings"
	"sync"
	"unicode"

	"github.com/kljensen/snowball/english"
)

func isWordRune(r rune) bool { return r == '_' || unicode.IsLetter(r) || unicode.IsNumber(r) }

// words yields each word of a text after its position. All punctuation separates words, so none has a meaning.
func words(text string) iter.Seq2[int, string] {
	return func(yield func(int, string) bool) {
		start := -1
		for i, r := range text + " " {
			if isWordRune(r) && start < 0 {
				start = i
			}
			if isWordRune(r) || start < 0 {
				continue
			}
			if !yield(start, text[start:i]) {
				return
			}
			start = -1
		}
	}
}

// stem returns what the forms of an English word have in common: "fence", "fences" and "fencing" give "fenc".
func stem(word string) string {
	word = strings.ToLower(word)
	long, isShort := contractions[word]
	if isShort {
		word = long
	}
	return english.Stem(word, true)
}

// contractions have the long forms of the two words into which an apostrophe splits "didn't" and its like.
// Without an apostrophe, such a word counts as "not": its other half is a filler.
var contractions = map[string]string{
	"t": "not", "didn": "did", "doesn": "does", "don": "do", "isn": "is", "aren": "are", "wasn": "was", "won": "will",
	"hasn": "has", "haven": "have", "couldn": "could", "shouldn": "should",
	"cannot": "not", "cant": "not", "didnt": "not", "doesnt": "not", "dont": "not", "isnt": "not", "wont": "not",
}

// A phrase has the stems of a text, each between spaces. One phrase contains another if its text has those words in a row.
type phrase string

// stemmer remembers the stems of words. The manual repeats most of its words.
type stemmer map[string]string

// phrase returns the phrase of a text.
func (known stemmer) phrase(text string) phrase {
	var stems []string
	for _, word := range words(text) {
		stems = append(stems, known.stem(word))
	}
	return join(stems)
}

func (known stemmer) stem(word string) string {
	if known[word] == "" {
		known[word] = stem(word)
	}
	return known[word]
}

func phraseOf(text string) phrase { return stemmer{}.phrase(text) }

func join(stems []string) phrase {
	if len(stems) == 0 {
		return ""
	}
	return phrase(" " + strings.Join(stems, " ") + " ")
}

func (p phrase) stems() []string { return strings.Fields(string(p)) }

func (p phrase) count(part phrase) float64 { return float64(strings.Count(string(p), string(part))) }

func (p phrase) has(part phrase) bool { return strings.Contains(string(p), string(part)) }

// fillers make a question or a heading a sentence, and don't say what it is about.
var fillers = sync.OnceValue(func() phrase {
	return phraseOf(`a about actually also am an and any anything are as at be been being best but by can could d did do does doing
		else equivalent ever exactly find for from get give going good got had happen has have how i if in into is it
		its just know let like ll m make me mean much my need of ok okay on or our pick please possible properly re
		really right s say see should so some someone something still tell than that the their them then there these they
		thing this those to too us use ve via vs want was way we were what when where whether which while who why will
		with would you your`)
})

func isFiller(stem string) bool { return fillers().has(phrase(" " + stem + " ")) }

// subject returns a phrase without its fillers, unless it has nothing else.
func (p phrase) subject() phrase {
	return cmp.Or(join(slices.DeleteFunc(p.stems(), isFiller)), p)
}
