package deploy

import (
	"slices"
	"testing"
)

func TestPullSetsAsideAnUnrenderedEdit(t *testing.T) {
	t.Parallel()
	first := render(t, specOf("a"), Options{})
	edited := first.with(SpecFile, slices.Concat([]byte("# mine\n"), first.File(SpecFile)))
	theirs := bundleOf(t)(RemoveClient(first, "web", nextDay))
	wantSetAside(t, edited, pull(t, edited, theirs), SpecFile)
}

func TestPullChecksTheIDsOfRemovedNodes(t *testing.T) {
	t.Parallel()
	d := descriptionOf(t, render(t, specOf("a"), Options{}))
	for id, isValid := range map[string]bool{"z": true, "../z": false} {
		d.Removed = []string{id}
		data, _ := d.Encode()
		if _, err := Pull(nil, data, PullOptions{Now: testTime}); (err == nil) != isValid {
			t.Errorf("%s: got the error %v", id, err)
		}
	}
}
