package grouping

import (
	"slices"
	"strings"
)

// Common returns a pattern that matches all of some keys or patterns, and keeps the words that they share. It is empty if they differ
// and share none.
func Common(texts []string) string {
	if len(texts) == 0 {
		return ""
	}
	pattern := generalize(texts)
	if !hasWord(pattern) && !allEqual(texts) {
		return ""
	}
	return pattern
}

// generalize replaces what differs between some texts by "*".
func generalize(texts []string) string {
	if allEqual(texts) {
		return texts[0]
	}
	start := commonStart(texts)
	end := commonEnd(texts, len(start))
	middle := func(text string) string { return text[len(start) : len(text)-len(end)] }
	if strings.Contains(middle(texts[0]), "@") { // leave out the domain, which email addresses may share by chance
		end = end[segmentEnd.index(end):]
	}
	for _, word := range allWords(middle(texts[0])) {
		isInside := separator.has(word[0]) && separator.has(word[len(word)-1])
		lacksWord := func(text string) bool { return !strings.Contains(middle(text), word) }
		if isInside && !slices.ContainsFunc(texts, lacksWord) {
			return start + "*" + word + "*" + end
		}
	}
	return start + "*" + end
}

func allEqual(texts []string) bool {
	for _, text := range texts {
		if text != texts[0] {
			return false
		}
	}
	return true
}

// commonStart returns the longest start of all texts that ends with a separator.
func commonStart(texts []string) string {
	start := texts[0]
	for _, text := range texts {
		for !strings.HasPrefix(text, start) {
			start = start[:len(start)-1]
		}
	}
	for start != "" && !separator.has(start[len(start)-1]) {
		start = start[:len(start)-1]
	}
	return start
}

// commonEnd returns the longest end of all texts that begins with a separator. It ignores their first bytes.
func commonEnd(texts []string, ignored int) string {
	end := texts[0][ignored:]
	for _, text := range texts {
		for !strings.HasSuffix(text[ignored:], end) {
			end = end[1:]
		}
	}
	return end[separator.index(end):]
}
