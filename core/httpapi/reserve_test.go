package httpapi

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

func TestARenewalWithForReservesTheLock(t *testing.T) {
	anywhere(t, func(t *testing.T, n *testNode) {
		n.post("acquire", `{"key": "k", "name": "ci-1", "note": "build \"812\""}`).want(200)
		for _, invalid := range []string{`"for": "8d"`, `"for": "0s"`, `"for": "1h", "lease": "1s"`} {
			n.post("renew", `{"key": "k", "token": "1", `+invalid+`}`).want(400, "code=invalid")
		}
		n.post("renew", `{"key": "k", "token": "1", "for": "10m"}`).want(200, "valid_ms=600000")
		n.post("acquire", `{"key": "k", "wait": "5m"}`).want(409, `holder_note=build "812"`, "reserved_ms=300000",
			`message=the key stayed locked for the entire wait: "ci-1" has held it for 5m, `+
				`and has reserved it for another 5m (note: "build \"812\"")`)
		n.post("renew", `{"key": "k", "token": "1"}`).want(200, "valid_ms=300000")
		n.post("holders", `{"key": "k"}`).want(200, "reserved_ms=300000")
		n.post("release", `{"key": "k", "token": "1"}`).want(200, "released=true", "late=<nil>")
		n.post("renew", `{"key": "k", "token": "1", "for": "10m"}`).want(410, "code=not_current")
	})
}

func TestASuccessInTimeCountsAfterTheLease(t *testing.T) {
	anywhere(t, func(t *testing.T, n *testNode) {
		n.claim(1, `"job": true, "lease": "1s"`).want(200)
		time.Sleep(2 * time.Second)
		synctest.Wait()
		const body = `{"key": "k", "token": "1", "name": "web-1", "outcome": "succeeded"}`
		n.post("release", body, "Ticketing-Idle-Ms", "1500").want(410)
		n.post("release", body, "Ticketing-In-Time", "true").want(410)
		for range 2 {
			answer := n.post("release", body, "Ticketing-Idle-Ms", "1500", "Ticketing-In-Time", "true")
			answer.want(200, "released=true", "late=true")
		}
	})
}

func TestALockThatAGracePeriodEndedBlamesNeitherAnAdminNorTheLease(t *testing.T) {
	body := string(encode(new(Server).notCurrent(new(request), wire.CodeGracePeriod)))
	isBlamed := strings.Contains(body, "admin") || strings.Contains(body, "lease")
	if !strings.Contains(body, `"code":"not_current"`) || !strings.Contains(body, `"grace_period":true`) || isBlamed {
		t.Errorf("got %s", body)
	}
}
