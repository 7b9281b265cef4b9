package input

import (
	"regexp"
	"slices"
	"strings"
	"sync"
)

// maxTypo is the EditDistance up to which a name counts as misspelled.
const maxTypo = 4

// Misspelled returns the known name that was probably meant, or "".
func Misspelled(name string, known []string) string {
	if len(known) == 0 {
		return ""
	}
	nearest := slices.MinFunc(known, func(a, b string) int { return EditDistance(name, a) - EditDistance(name, b) })
	if EditDistance(name, nearest) > min(maxTypo, len(name)/2) {
		return ""
	}
	return nearest
}

// bareValue matches a line of TOML whose value is not a string, list, table or number.
var bareValue = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^\s*[\w.-]+\s*=\s*([^"'\[{#=]*[A-Za-z:/][^"'\[{#]*)(#|$)`)
})

// TOMLHint is LineHint for TOML. It also recognizes text without quotes. It doesn't repeat the text, which may be a secret.
func TOMLHint(text []byte, number int) string {
	if hint := LineHint(text, number); hint != "" {
		return hint
	}
	for line := range strings.Lines(string(text)) {
		number--
		if number != 0 {
			continue
		}
		match := bareValue().FindStringSubmatch(line)
		if match != nil && !slices.Contains([]string{"true", "false"}, strings.TrimSpace(match[1])) {
			return `; if the value is text, put it in quotes: key = "text"`
		}
	}
	return ""
}

// EditDistance returns how many bytes must be inserted and deleted to turn a into b.
func EditDistance(a, b string) int {
	common := make([]int, len(b)+1) // longest common subsequence with each prefix of b
	for i := range len(a) {
		diagonal := 0
		for j := range len(b) {
			if a[i] == b[j] {
				diagonal++
			}
			diagonal, common[j+1] = common[j+1], max(diagonal, common[j], common[j+1])
		}
	}
	return len(a) + len(b) - 2*common[len(b)]
}
