package jobs

import (
	"strconv"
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
