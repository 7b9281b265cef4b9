package grouping

import "strings"

const (
	// minHexID is the length from which a word of hex digits is an ID, such as a commit or a hash.
	minHexID = 7
	// A word of minLongID characters is an ID, such as a ULID, if digits occur in several places in it, or at its start.
	minLongID = 20
	// uuidForm has an x for each hex digit of a UUID.
	uuidForm = "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx"
	// uuidStart is the length of a UUID's first word.
	uuidStart = 8
)

// class is a set of kinds of bytes.
type class uint8

const (
	digit class = 1 << iota
	hexLetter
	otherLetter
	wordEnd    // separates the words of a segment
	segmentEnd // separates the segments of a key

	letter    = hexLetter | otherLetter
	separator = wordEnd | segmentEnd
)

// classes is a table, because the processor can't predict comparisons on a random ID.
var classes = func() (of [256]class) {
	for kind, members := range map[class]string{
		digit: "0123456789", hexLetter: "abcdefABCDEF", otherLetter: "ghijklmnopqrstuvwxyzGHIJKLMNOPQRSTUVWXYZ",
		wordEnd: "-_.", segmentEnd: ":/|#=",
	} {
		for _, c := range members {
			of[c] = kind
		}
	}
	return of
}()

func (k class) has(c byte) bool { return classes[c]&k != 0 }

// span returns how many bytes at the start of a text are in the class.
func (k class) span(text string) (n int) {
	for n < len(text) && k.has(text[n]) {
		n++
	}
	return n
}

// index returns the position of the first byte that is in the class, or the text's length.
func (k class) index(text string) (n int) {
	for n < len(text) && !k.has(text[n]) {
		n++
	}
	return n
}

// Pattern replaces the numbers and IDs in a key by "*". It keeps the prefix of the key's namespace.
func Pattern(key, namespace string) string {
	var buffer [128]byte
	pattern := AppendPattern(buffer[:0], key, namespace)
	if string(pattern) == key {
		return key
	}
	return string(pattern)
}

// AppendPattern appends the Pattern of a key. It runs for every lock.
func AppendPattern(pattern []byte, key, namespace string) []byte {
	copied := 0
	for end := len(key) - len(strings.TrimPrefix(key, namespace)); end < len(key); end++ {
		start := end
		var found class
		for ; end < len(key) && (digit | letter).has(key[end]); end++ {
			found |= classes[key[end]]
		}
		isUUID := end-start == uuidStart && startsWithUUID(key[start:])
		if isUUID {
			end = start + len(uuidForm)
		} else if found&digit == 0 {
			continue
		}
		pattern = append(pattern, key[copied:start]...)
		copied = end
		if isUUID || found == digit || isID(key[start:end], found) {
			pattern = append(pattern, '*')
		} else {
			pattern = appendWithoutNumbers(pattern, key[start:end])
		}
	}
	return append(pattern, key[copied:]...)
}

// isID reports whether a word with both letters and digits is random.
func isID(word string, found class) bool {
	if found&otherLetter == 0 {
		return len(word) >= minHexID
	}
	if len(word) < minLongID {
		return false
	}
	fromNumber := word[digit.index(word):]
	afterNumber := fromNumber[digit.span(fromNumber):]
	return digit.has(word[0]) || digit.index(afterNumber) < len(afterNumber)
}

func appendWithoutNumbers(pattern []byte, word string) []byte {
	for i := range len(word) {
		switch {
		case !digit.has(word[i]):
			pattern = append(pattern, word[i])
		case i == 0 || !digit.has(word[i-1]):
			pattern = append(pattern, '*')
		}
	}
	return pattern
}

func startsWithUUID(text string) bool {
	if len(text) < len(uuidForm) {
		return false
	}
	for i := range len(uuidForm) {
		fits := text[i] == '-'
		if uuidForm[i] == 'x' {
			fits = (digit | hexLetter).has(text[i])
		}
		if !fits {
			return false
		}
	}
	return true
}

// hasWord reports whether a pattern consists of more than stars and separators.
func hasWord(pattern string) bool {
	for i := range len(pattern) {
		if pattern[i] != '*' && !separator.has(pattern[i]) {
			return true
		}
	}
	return false
}
