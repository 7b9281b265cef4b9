package contention

import (
	"strings"
	"unique"

	"github.com/ticketing-io/ticketing/core/lock"
)

const (
	// minHexID is the length from which a word of hex digits is an ID, such as a commit or a hash.
	minHexID = 7
	// uuidForm has an x for each hex digit of a UUID.
	uuidForm = "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx"
	// unnamed is the program of a client with neither a name nor an address.
	unnamed = "unnamed"
)

// Pattern replaces the numbers, UUIDs and hex IDs in a key by "*". It keeps the prefix of the key's namespace.
func Pattern(key, namespace string) string { return patternOf(key, namespace, key) }

// patternOf is like Pattern, and allocates nothing if the result is likely.
func patternOf(key, namespace, likely string) string {
	var buffer [128]byte
	pattern := AppendPattern(buffer[:0], key, namespace)
	switch string(pattern) {
	case likely:
		return likely
	case key:
		return key
	}
	return string(pattern)
}

// AppendPattern appends the Pattern of a key. It runs for every lock.
func AppendPattern(pattern []byte, key, namespace string) []byte {
	rest, _ := strings.CutPrefix(key, namespace)
	start, copied := len(key)-len(rest), 0
	for i := start; i < len(key); i++ {
		if !isHex(key[i]) {
			continue
		}
		startsWord := i == start || !isWordByte(key[i-1])
		mayVary := startsWord || isDigit(key[i])
		if !mayVary {
			continue
		}
		n := variableLength(key[i:], startsWord)
		if n > 0 {
			pattern = append(append(pattern, key[copied:i]...), '*')
			copied = i + n
			i = copied - 1
		}
	}
	return append(pattern, key[copied:]...)
}

// variableLength returns the length of the number or ID at the start of a text, or 0.
func variableLength(text string, startsWord bool) int {
	if startsWord && len(text) >= minHexID {
		if startsWithUUID(text) {
			return len(uuidForm)
		}
		n := lengthOf(text, isHex)
		wholeWord := n == len(text) || !isWordByte(text[n])
		if n >= minHexID && wholeWord && lengthOf(text[:n], isLetter) < n {
			return n
		}
	}
	return lengthOf(text, isDigit)
}

func startsWithUUID(text string) bool {
	if len(text) < len(uuidForm) {
		return false
	}
	for i := range len(uuidForm) {
		fits := text[i] == '-'
		if uuidForm[i] == 'x' {
			fits = isHex(text[i])
		}
		if !fits {
			return false
		}
	}
	return true
}

func lengthOf(text string, in func(byte) bool) (n int) {
	for n < len(text) && in(text[n]) {
		n++
	}
	return n
}

// hexDigits is a table, because the processor can't predict comparisons on a random ID.
var hexDigits = func() (is [256]bool) {
	for _, c := range "0123456789abcdefABCDEF" {
		is[c] = true
	}
	return is
}()

func isDigit(c byte) bool    { return '0' <= c && c <= '9' }
func isLetter(c byte) bool   { return 'a' <= c|0x20 && c|0x20 <= 'z' }
func isHex(c byte) bool      { return hexDigits[c] }
func isWordByte(c byte) bool { return isDigit(c) || isLetter(c) }

// Program is a client without its process ID. Comparing two takes one instruction. The zero Program means "other".
type Program struct{ handle unique.Handle[string] }

// ProgramOf returns the program of a client.
func ProgramOf(h lock.Holder) Program {
	name := h.Program()
	if name == "" {
		name = unnamed
	}
	return Program{unique.Make(name)}
}

func (p Program) name() string {
	if p == (Program{}) {
		return ""
	}
	return p.handle.Value()
}

// sameCommand reports whether two programs differ only in their hosts, or in numbers.
func sameCommand(a, b Program) bool {
	command := func(p Program) string {
		name := p.name()
		return Pattern(name[strings.IndexByte(name, ' ')+1:], "")
	}
	return a == b || command(a) == command(b)
}
