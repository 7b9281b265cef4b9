package released

import (
	"slices"
	"testing"
)

func TestOnlyTheFirstAndTheLastTwoReleasesRunByDefault(t *testing.T) {
	previous := All[len(All)-2]
	for _, c := range []struct {
		setting, first string
		want           []string
	}{
		{"", V0_1, []string{V0_1, previous, Latest}},
		{"", previous, []string{previous, Latest}},
		{"", Latest, []string{Latest}},
		{"all", V0_1, All[1:]},
	} {
		t.Setenv("RELEASES", c.setting)
		if got := ToRun(c.first); !slices.Equal(got, c.want) {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
