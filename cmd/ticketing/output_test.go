package main

import (
	"strings"
	"testing"
)

func TestJSONHasNoControlCharactersForATerminal(t *testing.T) {
	var out strings.Builder
	err := printJSON(&out, "\x1b[2J \u009b2J \x7f é<")
	if want := `"\u001b[2J \u009b2J \u007f é<"` + "\n"; err != nil || out.String() != want {
		t.Errorf("got %q, %v", out.String(), err)
	}
}
