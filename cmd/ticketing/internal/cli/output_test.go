package cli

import (
	"strings"
	"testing"
)

func TestJSONHasNoControlCharactersForATerminal(t *testing.T) {
	var out strings.Builder
	err := PrintJSON(&out, "\x1b[2J \u009b2J \x7f \u202e\U000e0041 é<")
	if want := `"\u001b[2J \u009b2J \u007f \u202e\udb40\udc41 é<"` + "\n"; err != nil || out.String() != want {
		t.Errorf("got %q, %v", out.String(), err)
	}
}
