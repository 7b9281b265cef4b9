package released

import (
	"runtime"
	"slices"
	"sync"
	"testing"
)

func TestOnlyTheLatestReleaseRunsByDefault(t *testing.T) {
	for _, c := range []struct {
		setting, first string
		want           []string
	}{
		{"", V0_1, []string{Latest}},
		{"", Latest, []string{Latest}},
		{"all", V0_1, All[1:]},
	} {
		t.Setenv("RELEASES", c.setting)
		if got := ToRun(c.first); !slices.Equal(got, c.want) {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}

func TestAskingForAnOlderReleaseSkipsTheTest(t *testing.T) {
	t.Setenv("RELEASES", "")
	for name, get := range map[string]func(testing.TB, string) string{"Source": Source, "Program": Program} {
		r := &skipRecorder{TB: t}
		var asking sync.WaitGroup
		asking.Go(func() { get(r, All[len(All)-2]) })
		asking.Wait()
		if !r.isSkipped {
			t.Errorf("%s didn't skip the test", name)
		}
	}
}

type skipRecorder struct {
	testing.TB
	isSkipped bool
}

func (r *skipRecorder) Skip(...any) {
	r.isSkipped = true
	runtime.Goexit()
}
