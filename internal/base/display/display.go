// Package display makes text from other machines, such as lock keys and client names, safe to print. It escapes control
// characters and invisible characters, so that the text can't manipulate a terminal or make two different keys look the same. See
// Text and JSON.
package display

import (
	"fmt"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"
)

// blankBraille is printable, but looks like a space.
const blankBraille = '\u2800'

// IsVisible reports whether a character is shown as itself. Marks that belong to a script, such as
// Thai and Hindi vowel signs, are visible. Accents that combine with any letter are not, because a
// composed and a decomposed "é" look the same.
func IsVisible(r rune) bool {
	switch {
	case !unicode.IsPrint(r), r == blankBraille:
		return false
	case r < 0x300: // fast path: no marks or invisible characters here
		return true
	case unicode.In(r, unicode.Other_Default_Ignorable_Code_Point, unicode.Variation_Selector):
		return false
	}
	return !unicode.Is(unicode.M, r) || !unicode.Is(unicode.Inherited, r)
}

// Text escapes a text for terminals. It keeps line breaks.
func Text(text string) string {
	var b strings.Builder
	for len(text) > 0 {
		r, size := utf8.DecodeRuneInString(text)
		switch {
		case r == utf8.RuneError && size == 1:
			fmt.Fprintf(&b, `\x%02x`, text[0])
		case r == '\n' || IsVisible(r):
			b.WriteRune(r)
		case unicode.IsPrint(r):
			b.WriteString(strings.Trim(strconv.QuoteRuneToASCII(r), "'"))
		default:
			b.WriteString(strings.Trim(strconv.QuoteRune(r), "'"))
		}
		text = text[size:]
	}
	return b.String()
}

// JSON escapes a line of JSON for terminals and browsers. The result decodes to the same value. If
// there is nothing to escape, it returns line itself.
func JSON(line []byte) []byte {
	var out []byte
	from := 0 // start of the part that is not yet in out
	for i := 0; i < len(line); {
		r, size := rune(line[i]), 1
		if r >= utf8.RuneSelf {
			r, size = utf8.DecodeRune(line[i:])
		}
		if !IsVisible(r) && r != '\n' {
			out = append(out, line[from:i]...)
			out = appendEscape(out, r)
			from = i + size
		}
		i += size
	}
	if from == 0 {
		return line
	}
	return append(out, line[from:]...)
}

const hexDigits = "0123456789abcdef"

// appendEscape appends r as a \u escape, or as two for a surrogate pair.
func appendEscape(out []byte, r rune) []byte {
	if r > 0xffff {
		high, low := utf16.EncodeRune(r)
		return appendEscape(appendEscape(out, high), low)
	}
	return append(out, '\\', 'u', hexDigits[r>>12&15], hexDigits[r>>8&15], hexDigits[r>>4&15], hexDigits[r&15])
}
