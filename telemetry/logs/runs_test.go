package logs

import (
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
)

func TestAThousandFailuresCostAFewLinesWithoutTheirOutput(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out strings.Builder
		r := NewRuns(slog.New(slog.NewTextHandler(&out, nil)))
		end := func(ending lock.Ending) {
			r.Ended(&service.RunEvent{Key: "k", Run: lock.Run{Report: lock.Report{Ending: ending, Code: 3}}, Output: "a secret"}, "aa")
		}
		end(lock.Failed)
		synctest.Wait()
		for range 1000 {
			end(lock.Succeeded)
			end(lock.Finished)
			end(lock.Failed)
		}
		r.Close()

		got := out.String()
		lines := strings.Count(got, `msg="job run failed" key=k outcome=failed exit_code=3`)
		if lines != 1+burst || !strings.HasSuffix(got, "count=990\n") || strings.Contains(got, "secret") {
			t.Errorf("got %s", got)
		}
	})
}
