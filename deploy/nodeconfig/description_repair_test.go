package nodeconfig

import (
	"maps"
	"testing"

	"github.com/ticketing-io/ticketing/deploy/bundle/description"
)

func TestAMissingDescriptionIsAppliedOnceAndThenStays(t *testing.T) {
	m := running(t)
	whole := m.first.revoke("old").edit(description.File, "", "second")
	without := maps.Clone(whole)
	delete(without, description.File)
	m.install(without)
	m.start()
	wantText(t, m.apply(whole).Files, description.File)

	for i, f := range []files{whole, without} {
		if changed := m.apply(f).Files; len(changed) > 0 {
			t.Errorf("apply %d changed %v", i, changed)
		}
		m.wantDescription(whole)
	}
}
