package need

import (
	"fmt"
	"os"
	"testing"
)

type recorder struct {
	testing.TB
	result string
}

func (r *recorder) Skip(args ...any)  { r.result = "skip: " + fmt.Sprint(args...) }
func (r *recorder) Fatal(args ...any) { r.result = "fail: " + fmt.Sprint(args...) }

func TestMissingToolFailsOnlyInCI(t *testing.T) {
	for _, test := range []struct{ ci, tool, want string }{
		{"", "no-such-tool", "skip: needs no-such-tool"},
		{"true", "no-such-tool", "fail: needs no-such-tool"},
		{"true", os.Args[0], ""},
	} {
		t.Setenv("CI", test.ci)
		r := &recorder{TB: t}
		if Tool(r, test.tool); r.result != test.want {
			t.Errorf("CI=%q, %s: got %q, want %q", test.ci, test.tool, r.result, test.want)
		}
	}
}
