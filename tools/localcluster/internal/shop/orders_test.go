package shop

import (
	"testing"
	"time"
)

func TestTheDemoAlwaysHasABadDeployAndHealthyTimeBeforeIt(t *testing.T) {
	const compared, remembered = time.Minute, time.Hour // by the search for changes
	longest := 2 * time.Minute                          // a visitor's wait for the first one
	for n := 0; n < 6; n += 2 {
		good, healthyFor := deployment(n)
		if healthyFor <= compared || healthyFor >= longest {
			t.Errorf("deploy %d stays for %v, want between %v and %v", n, healthyFor, compared, longest)
		}
		bad, _ := deployment(n + 1)
		if good.work >= shipAfter || bad.work <= shipAfter {
			t.Errorf("deploys %d and %d hold locks for %v and %v, want only the second to make tries fail", n, n+1, good.work, bad.work)
		}
		longest = remembered
	}
}
