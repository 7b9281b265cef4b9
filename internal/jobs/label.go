package jobs

import (
	"strconv"
	"strings"
	"unicode/utf8"
)

// Label returns a key as valid UTF-8, which JSON and the labels of metrics need. Different keys have different
// labels, because no key contains a space.
func Label(key string) string {
	if utf8.ValidString(key) {
		return key
	}
	return "bytes " + strconv.QuoteToASCII(key)
}

// PrefixOf returns the longest of the prefixes that a key starts with, or "". That is its namespace.
func PrefixOf(key string, prefixes []string) (longest string) {
	for _, prefix := range prefixes {
		if len(prefix) > len(longest) && strings.HasPrefix(key, prefix) {
			longest = prefix
		}
	}
	return longest
}
