//go:build unix

package testenv

import (
	"os"
	"testing"
	"testing/synctest"
)

func TestOnlyFailedDownloadsAreRepeated(t *testing.T) {
	for script, want := range map[string]struct {
		runs  int
		fails bool
	}{
		"echo wrong result; false":           {1, true},
		"echo $SYMPTOM; false":               {downloadAttempts, true},
		"echo $SYMPTOM; [ $(cat log) = xx ]": {2, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			dir := t.TempDir()
			err := download(t, "offline", dir, []string{"SYMPTOM=offline"}, "sh", "-c", "printf x >>log; "+script)
			if log, _ := os.ReadFile(dir + "/log"); len(log) != want.runs || (err != nil) != want.fails {
				t.Errorf("%s: %d runs and the error %v, want %+v", script, len(log), err, want)
			}
		})
	}
}
