package manual

import (
	"strings"
	"testing"
)

// An entry does nothing if its phrase is too long, or if the manual no longer has its translation.
func TestEachEntryOfTheVocabularyHasAnEffect(t *testing.T) {
	x := ownIndex(t)
	for typed, meant := range x.vocabulary {
		length := len(typed.stems())
		if length == 0 || length > longestTyped {
			t.Errorf("%q for %q: want 1 to %d words", typed, meant, longestTyped)
		}
		sections := 0
		for _, p := range meant {
			if p == "" {
				t.Fatalf("%q has an empty translation", typed)
			}
			_, having := x.weigh(p)
			sections += having
		}
		if sections == 0 {
			t.Errorf("%q: the manual has none of %q", typed, meant)
		}
	}
}

// Each of these words has the stem of one that means something else, as "paste" has that of "past".
func TestTheVocabularyLeavesSimilarWordsAlone(t *testing.T) {
	const similar = "correct count environment exist export expression name own paste require terminal"
	v := readVocabulary(vocabularyText)
	for word := range strings.FieldsSeq(similar) {
		meant := v[phraseOf(word)]
		if meant != nil {
			t.Errorf("%s is translated to %q", word, meant)
		}
	}
}
