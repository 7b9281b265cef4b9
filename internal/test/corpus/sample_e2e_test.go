//go:build e2e

package corpus

import "testing"

func TestTheSamplesExpensivePlaysFollowTheLaws(t *testing.T) {
	for _, w := range sampledWorkloads() {
		d := sampledDisturbance(w)
		if isExpensive(w, d) {
			checkLaws(t, w, d)
		}
	}
}
