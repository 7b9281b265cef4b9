package manual

import (
	"iter"
	"strings"
	"unicode"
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
	const shortest = 3
	word = strings.ToLower(word)
	cut := func(suffix string) bool {
		rest, found := strings.CutSuffix(word, suffix)
		if !found || len(rest) < shortest {
			return false
		}
		word = rest
		return true
	}

	if !strings.HasSuffix(word, "ss") {
		cut("s")
	}
	for _, suffix := range []string{"ing", "ed", "e"} {
		if cut(suffix) {
			break
		}
	}
	last := len(word) - 1
	switch {
	case last >= shortest && word[last] == word[last-1] && word[last] >= 'a' && word[last] <= 'z': // "running"
		return word[:last]
	case last >= shortest && word[last] == 'y': // "retry", like "retries"
		return word[:last] + "i"
	}
	return word
}

// phrase returns the stems of a text, each between spaces. One phrase contains another if its text has those words
// in a row.
func phrase(text string) string {
	var b strings.Builder
	b.WriteString(" ")
	for _, word := range words(text) {
		b.WriteString(stem(word))
		b.WriteString(" ")
	}
	return b.String()
}
