package replica

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestLostGrantsAreReportedForADayAfterTheLastRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		lost := &LostGrants{Count: 2, First: time.Now().Add(-time.Hour), Last: time.Now()}
		time.Sleep(24*time.Hour - time.Second)
		if !lost.Recent() {
			t.Error("the report has ended early")
		}
		time.Sleep(time.Second)
		if lost.Recent() {
			t.Error("they are still reported after a day")
		}
	})
}
