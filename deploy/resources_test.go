package deploy

import (
	"bytes"
	"testing"
)

func TestOnlyNewBundlesAllowManyConnections(t *testing.T) {
	for target, c := range map[string]struct{ file, limit string }{
		TargetKubernetes: {baseManifests, "limits: {memory: 1536Mi}"},
		TargetCompose:    {composeFile, "ulimits: {nofile: 65536}"},
	} {
		t.Run(target, func(t *testing.T) {
			existing := render(t, specOf("a", target), Options{})
			existing = render(t, specIn(t, existing), Options{Keep: existing})
			wantTexts(t, existing, "nodes/a/ticketing.toml", "!max_connections")
			wantTexts(t, existing, c.file, "!"+c.limit)

			raised := render(t, specIn(t, existing).WithInitialSettings(), Options{Keep: existing})
			wantTexts(t, raised, c.file, c.limit)

			fresh := render(t, specOf("a", target).WithInitialSettings(), Options{})
			fresh = render(t, specIn(t, fresh), Options{Keep: fresh})
			wantTexts(t, fresh, "nodes/a/ticketing.toml", "max_connections = 8192")
			wantTexts(t, fresh, c.file, c.limit)
		})
	}
}

func TestPodsThatAlreadyAllowedManyConnectionsKeepTheirMemory(t *testing.T) {
	s := specOf("a", TargetKubernetes).WithInitialSettings()
	b := render(t, s, Options{})
	base := b.lookup(baseManifests)
	base.Data = bytes.ReplaceAll(base.Data, []byte(raisedPodLimits), []byte(usualPodLimits)) // a bundle with the lower limits
	wantTexts(t, render(t, s, Options{Keep: b}), baseManifests, "!"+raisedPodLimits)
}
