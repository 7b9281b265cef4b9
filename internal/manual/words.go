package manual

import (
	"iter"
	"slices"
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
	stems := b.String()
	for _, s := range synonyms {
		stems = strings.ReplaceAll(stems, s.typed, s.meant)
	}
	return stems
}

// synonyms are phrases that people use for the same thing.
var synonyms = [...]struct{ typed, meant string }{
	{" back up ", " backup "}, {" log in ", " sign in "}, {" login ", " sign in "}, {" sso ", " singl sign on "},
	{" postgresql ", " postgr "}, {" k8s ", " kubernet "}, {" timezon ", " tim zon "}, {" failover ", " fail over "},
	{" didn t ", " did not "}, {" doesn t ", " doe not "}, {" don t ", " do not "}, {" isn t ", " is not "}, {" wasn t ", " was not "},
}

// fillers are the stems that make a question or a heading a sentence, and don't say what it is about.
const fillers = " a an and are can do doe for how i in is it my of on or s the to what when where which why with "

// subject returns a phrase without its fillers, unless it has nothing else.
func subject(phrase string) string {
	isFiller := func(word string) bool { return strings.Contains(fillers, " "+word+" ") }
	rest := slices.DeleteFunc(strings.Fields(phrase), isFiller)
	if len(rest) == 0 {
		return phrase
	}
	return " " + strings.Join(rest, " ") + " "
}
