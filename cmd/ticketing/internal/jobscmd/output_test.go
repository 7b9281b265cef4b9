package jobscmd

import (
	"testing"

	"github.com/ticketing-io/ticketing/admin/apitypes"
)

func TestKeptOutputStaysText(t *testing.T) {
	got := outputText(&apitypes.RunOutput{Output: "a\tb\r\n\x1b[2Jgone\rover\n\nlast", Bytes: 20})
	want := "Output of the last failure:\n  | a    b\n  | \\x1b[2Jgone\\rover\n  | \n  | last\n"
	if got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestKeptOutputLosesOnlyItsColours(t *testing.T) {
	got := outputText(&apitypes.RunOutput{Output: "\x1b[1;31m\x1b[Kerror\x1b[m [0m \x1b[2J \x1b\x1b[0m[2J"})
	want := "Output of the last failure:\n  | error [0m \\x1b[2J \\x1b[2J\n"
	if got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
