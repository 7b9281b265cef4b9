//go:build e2e && unix

package librarytest

import (
	"strings"
	"testing"
)

func TestAnExceptionMustChangeAStep(t *testing.T) {
	for _, c := range []struct{ only, results, wantError string }{
		{"block", "return: a return #2 -> end lost", ""},
		{"block", "return: a return -> end ok", "must differ"},
		{"block", "return: a return -> end ok|end lost", "must differ"},
		{"block", "return: a return -> *", "must differ"},
		{"block", "return: a fail -> end lost", "no case has"},
		{"block", "renamed: a return -> end lost", "no case has"},
		{"block", "return: a return -> end lost \n return: a return #1 -> end held", "changed this step too"},
		{"run", "return: a return -> end lost", "not a form"},
	} {
		steps := parseSteps("a return -> end ok \n a return -> end ok")
		lanes := []*lane{{name: "block", cases: []laneCase{{name: "return", steps: steps}}}}
		err := exception{Name: "x", Reason: "x", Only: []string{c.only}, Results: c.results}.applyTo(lanes)
		if c.wantError != "" {
			if err == nil || !strings.Contains(err.Error(), c.wantError) {
				t.Errorf("%q: got %v, want %q", c.results, err, c.wantError)
			}
		} else if err != nil || steps[0].want != "end ok" || steps[1].want != "end lost" {
			t.Errorf("%q: got %v, %+v", c.results, err, steps)
		}
	}
}
