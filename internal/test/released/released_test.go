package released

import (
	"slices"
	"testing"
)

func TestOnlyTheFirstAndTheLastTwoReleasesRunByDefault(t *testing.T) {
	previous, last := All[len(All)-2], All[len(All)-1]
	for _, c := range []struct {
		setting, first string
		want           []string
	}{
		{"", V0_1, []string{V0_1, previous, last}},
		{"", previous, []string{previous, last}},
		{"", last, []string{last}},
		{"all", V0_1, All[1:]},
	} {
		t.Setenv("RELEASES", c.setting)
		if got := ToRun(c.first); !slices.Equal(got, c.want) {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
