package cli

import (
	"bytes"
	"errors"
	"testing"
	"unicode"
)

// Error texts can contain data from certificates, arguments and file names. Control characters in it must
// not reach the terminal.
func TestErrorsHaveNoTerminalCodes(t *testing.T) {
	for text, want := range map[string]string{
		"plain \"é\" 世界":    "plain \"é\" 世界",
		"two\nlines":        "two\n  lines",
		"\x1b]0;title\a":    `\x1b]0;title\a`,
		"back\rover\x7f":    `back\rover\x7f`,
		"\u009b31m":         `\u009b31m`,
		"\xff\x9b":          `\xff\x9b`,
		"\u202eright\u2066": `\u202eright\u2066`,
	} {
		var out bytes.Buffer
		(NewFault(1, errors.New(text), text, text)).Print(&out, "ticketing")
		if want := "ticketing: " + want + "\n  " + want + "\n  " + want + "\n"; out.String() != want {
			t.Errorf("%q: got %q, want %q", text, out.String(), want)
		}
	}
}

func FuzzPrintable(f *testing.F) {
	f.Add("\x1b[2J\xff")
	f.Fuzz(func(t *testing.T, text string) {
		for _, r := range Printable(text) {
			if r != '\n' && !unicode.IsPrint(r) {
				t.Errorf("printable(%q) contains %q", text, r)
			}
		}
	})
}
