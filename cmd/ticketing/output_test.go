package main

import (
	"strings"
	"testing"
)

func TestJSONHasNoControlCharactersForATerminal(t *testing.T) {
	var out strings.Builder
	err := printJSON(&out, "\x1b[2J \u009b2J \x7f \u202e\U000e0041 é<")
	if want := `"\u001b[2J \u009b2J \u007f \u202e\udb40\udc41 é<"` + "\n"; err != nil || out.String() != want {
		t.Errorf("got %q, %v", out.String(), err)
	}
}

func TestWatchEscapesControlsInJSON(t *testing.T) {
	var out strings.Builder
	err := printEvents(&out, strings.NewReader("{\"key\":\"a\u202e\"}\n"), true)
	if want := `{"key":"a\u202e"}` + "\n"; err != nil || out.String() != want {
		t.Errorf("got %q, %v; want %q", out.String(), err, want)
	}
}
