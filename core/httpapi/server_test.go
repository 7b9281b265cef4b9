package httpapi

import (
	"context"
	"encoding/hex"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/server"
	"github.com/ticketing-io/ticketing/core/service"
)

const (
	longLease = `"lease": "250s"`
	longWait  = `"wait": "1h"`
	polling   = `"wait": "1d", "poll": "20s"`
)

func TestValidityCountsFromTheRequestAndNeverOutlastsTheLease(t *testing.T) {
	anywhere(t, func(t *testing.T, n *testNode) {
		n.post("acquire", `{"key": "k", "lease": "200s"}`).want(200, "token=1", "valid_ms=200000", "exclusive=true", "durable=false")
		n.post("acquire", `{"key": "k", "wait": "10s"}`).want(409, "code=held")
		n.claim(1, longWait).want(200, "token=2", "valid_ms=219810") // 190 s in the queue, less 0.1 %
		n.post("renew", `{"key": "k", "token": "1"}`).want(410, "code=not_current")
		n.post("renew", `{"key": "k", "token": "2", "lease": "1m"}`).want(200, "valid_ms=60000")
		n.claim(1, `"lease": "1s"`).want(200, "token=2", "valid_ms=1000")
		if left := n.service.Key("k").Left; left != time.Minute {
			t.Errorf("a late duplicate has changed the lease to %v", left)
		}
		n.post("release", `{"key": "k", "token": "2", "cooldown": "5s"}`).want(200)
		n.post("acquire", `{"key": "k"}`).want(409, "code=held", "cooldown_ms=5000")
	})
}

func TestClaimGivesNoRightsInAnotherClientsNamespace(t *testing.T) {
	anywhere(t, func(t *testing.T, n *testNode) {
		cancel := fmt.Sprintf(`{"key": "k", "claim": %q}`, claimText(1))
		n.service.SetNamespaces([]service.Namespace{{Prefix: "k", Clients: []string{"app"}}})
		n.claim(1, longLease).want(200, "token=1")
		n.claim(1, longLease, asWeb...).want(403, "code=denied")
		n.post("cancel", cancel, asWeb...).want(403, "code=denied")
		n.nodes["c"].claim(1, longLease).want(200, "token=1")
		n.post("cancel", cancel).want(200, "released=true")
		n.claim(1, longLease).want(410, "code=superseded")
	})
}

func TestCancelledWaitIsNotReportedAsHeld(t *testing.T) {
	anywhere(t, func(t *testing.T, n *testNode) {
		n.claim(1, longLease)
		waiter := n.claim(2, longWait)
		n.post("cancel", fmt.Sprintf(`{"key": "k", "claim": %q}`, claimText(2))).want(200, "released=false")
		waiter.want(410, "code=superseded")
	})
}

func TestGapBetweenPollsDoesNotCostTheTurn(t *testing.T) {
	anywhere(t, func(t *testing.T, n *testNode) {
		n.claim(1, longLease)
		first := n.claim(2, polling)
		n.claim(3, longWait)
		first.want(409, "code=waiting")
		time.Sleep(linger / 2)
		n.release(1)
		time.Sleep(linger)
		n.claim(2, polling).want(200, "token=2", "valid_ms=30000")
	})
}

func TestRepeatedClaimKeepsItsPlace(t *testing.T) {
	anywhere(t, func(t *testing.T, n *testNode) {
		n.claim(1, longLease)
		timedOut, polled, cut := n.claim(2, `"wait": "1s"`), n.claim(3, polling), n.claim(4, longWait)
		n.claim(5, longWait)
		cut.hangUp()
		timedOut.want(409, "code=held")
		polled.want(409, "code=waiting")
		time.Sleep(linger)
		n.wantWaiters(1)
		cut, polled, timedOut = n.claim(4, polling), n.claim(3, polling), n.claim(2, polling)
		for i, p := range []*pending{timedOut, polled, cut} {
			n.release(i + 1)
			p.want(200, fmt.Sprint("token=", i+2))
		}
	})
}

func TestStampKeepsThePlaceThroughAnElection(t *testing.T) {
	at(t, "b", func(t *testing.T, n *testNode) {
		n.claim(1, longLease)
		stamp := n.claim(2, polling).want(409)["stamp"]
		cut := n.claim(3, polling)
		n.setLeader("") // the old leader stays silent
		cut.want(503, "code=unknown")
		n.post("renew", `{"key": "k", "token": "1"}`).want(503, "code=no_leader")
		n.claim(3, polling).want(503, "code=no_leader")
		n.claim(3, polling)
		time.Sleep(time.Millisecond)
		first := n.claim(2, fmt.Sprintf(`%s, "stamp": %q`, polling, stamp))
		time.Sleep(time.Second)
		n.setLeader("c")
		time.Sleep(service.Regroup)
		n.wantWaiters(2)
		n.release(1)
		first.want(200, "token=2", "valid_ms=31048")
	})
}

func TestInterruptedRequestFreesOnlyAGrantThatNobodyCanKnow(t *testing.T) {
	at(t, "a", func(t *testing.T, n *testNode) {
		gone, cancel := context.WithCancel(t.Context())
		cancel()
		send := func(body string) reply {
			defer synctest.Wait()
			return n.api.answerNode(gone, &call{Operation: "acquire", Body: []byte(body), Client: digest(testTokens[0].Secret)})
		}
		n.claim(1, longLease).want(200)
		for i := range 100 {
			send(fmt.Sprintf(`{"key": "k", "claim": %q}`, claimText(1)))
			if a := send(fmt.Sprintf(`{"key": "%d"}`, i)); n.service.Key(fmt.Sprint(i)).Held != (a.Code == codeOK) {
				t.Fatalf("the key doesn't match the answer %s", a.Body)
			}
		}
		n.release(1)
	})
}

func TestRevokedTokenEndsWaits(t *testing.T) {
	for _, revoker := range []string{"a", "b"} {
		at(t, "b", func(t *testing.T, n *testNode) {
			n.claim(1, longLease)
			revoked, kept := n.claim(2, longWait, asWeb...), n.claim(3, longWait)
			n.nodes[revoker].api.SetTokens(testTokens[:1])
			n.wantWaiters(1)
			revoked.want(401, "code=unauthorized")
			n.claim(2, longWait, asWeb...).want(401)
			n.release(1)
			kept.want(200, "token=2")
		})
	}
}

func TestLeaderSeesTheCallersIdentityNameAndTrace(t *testing.T) {
	anywhere(t, func(t *testing.T, n *testNode) {
		n.service.SetNamespaces([]service.Namespace{{Prefix: "k", Clients: []string{"app"}, Observers: []string{"web"}, MaxLocks: 2}})
		version := n.post("holders", `{"key": "k"}`, asWeb...).want(200, "count=0", "holders=[]")["version"]
		observer := n.post("holders", fmt.Sprintf(`{"key": "k", "version": %q, "wait": "1m"}`, version), asWeb...)
		n.claim(1, `"name": "app"`, asWeb...).want(403, "code=denied")
		const trace = "4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"
		n.claim(1, `"name": "host-1", "slots": 3, "note": "<b>"`, "Traceparent", "00-"+trace).want(200, "exclusive=false")
		observer.want(200, "count=1", "holders=[map[name:host-1 note:<b> slots:3 token:1]]")
		last, _ := n.acquires.Load("k")
		if e := last.(service.AcquireEvent); hex.EncodeToString(e.Trace[:]) != strings.ReplaceAll(trace, "-", "") || e.Holder.Addr != "pipe" {
			t.Errorf("got %+v", e)
		}
		n.post("release", `{"key": "k", "token": "1"}`, asWeb...).want(403, "code=denied")
		n.claim(2, `"shared": true`).want(200, "token=2")
		n.post("acquire", `{"key": "k2"}`).want(429, "code=over_quota")
	})
}

func TestWaitersAndStrangersCannotLockOutAHolder(t *testing.T) {
	anywhere(t, func(t *testing.T, n *testNode) {
		n.claim(1, longLease)
		const room = testConnections * waitPercent / 100
		for i := range 3 * testConnections {
			if p := n.claim(2+i, longWait); i >= room {
				p.want(429, "code=busy", "reason=crowded")
			}
			n.port.dial(t.Context(), "", "")
		}
		n.wantWaiters(room)
		if n.refusals.Reached() != "http_connections" {
			t.Errorf("got the refusals %q", n.refusals.Reached())
		}
		n.post("renew", `{"key": "k", "token": "1"}`).want(200)
		n.post("acquire", `{"key": "free", "wait": "1s"}`).want(200)
		open := n.api.OpenConnections()
		if len(open) != testConnections || open[0].Client != "app" || !n.api.CloseConnection(open[0].ID) {
			t.Fatalf("got %+v", open)
		}
		n.wantWaiters(room - 1)
		n.release(1)
	})
}

func TestForwardedWaitsDoNotBlockARelease(t *testing.T) {
	at(t, "b", func(t *testing.T, n *testNode) {
		n.claim(1, longLease).want(200)
		up := n.api.uplinkTo(n.Leader())
		for range streamWorkers + 1 {
			up.queue <- &call{ID: up.lastID.Add(1), Operation: "acquire", Body: []byte(`{"key": "k", "wait": "1h"}`), Client: digest(testTokens[0].Secret)}
		}
		n.wantWaiters(streamWorkers + 1)
		n.release(1)
		n.wantWaiters(streamWorkers)
	})
}

func TestDrainedNodeEndsWaitsButTakesReleases(t *testing.T) {
	anywhere(t, func(t *testing.T, n *testNode) {
		n.claim(1, longLease)
		waiter := n.claim(2, longWait)
		n.draining.Store(true)
		n.api.EndWaits()
		if waiter.want(503)["stamp"] == nil {
			t.Error("the waiter got no stamp")
		}
		n.release(1)
		n.claim(2, longWait).want(503, "code=no_leader")
	})
}

func TestRequestsOfWebPagesAndOtherMistakesTakeNoLock(t *testing.T) {
	at(t, "a", func(t *testing.T, n *testNode) {
		n.claim(1, longLease, "Authorization", "").want(401)
		n.claim(1, longLease, "Authorization", "Basic app-secret").want(401)
		n.post("lock", `{}`).want(404, "code=not_found")
		n.claim(1, longLease+strings.Repeat(" ", maxBody)).want(413, "code=too_large")
		n.api.SetTokens(nil)
		send := func(name, value string) *pending { return n.claim(1, longLease, "Authorization", "", name, value) }
		send("Origin", "http://localhost").want(403, "code=browser")
		send("Origin", "null").want(403, "code=browser")
		send("Sec-Fetch-Site", "same-origin").want(403, "code=browser")
		send("Host", "rebound.example:5227").want(403, "code=browser")
		send("Content-Type", "text/plain; application/json").want(415, "code=media_type")
		send("Authorization", "Bearer app-secret").want(401)
		if n.service.Key("k").Held {
			t.Error("the key is held")
		}
		send("Content-Type", "application/json; charset=utf-8").want(200)
	})
}

func TestReleaseTakesEffectIfItsCallerDoesNotWaitForTheAnswer(t *testing.T) {
	anywhere(t, func(t *testing.T, n *testNode) {
		for token := 1; token <= 20; token++ {
			n.nodes["a"].claim(token, longLease).want(200)
			conn, _ := n.port.dial(t.Context(), "", "")
			body := fmt.Sprintf(`{"key": "k", "token": "%d"}`, token)
			fmt.Fprintf(conn, "POST /v1/release HTTP/1.0\r\nAuthorization: Bearer app-secret\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n%s", len(body), body)
			conn.Close()
			synctest.Wait()
		}
	})
}

// Otherwise its own grant would make the key look held, and the caller would skip its job.
func TestClaimSurvivesAnyChangeOfItsClientToken(t *testing.T) {
	at(t, "a", func(t *testing.T, n *testNode) {
		for _, name := range []string{"app", "app.new", "billing", "client_tokens_file:1", "client_tokens_file:2"} {
			n.api.SetTokens([]server.Token{{Name: name, Secret: []byte(name)}})
			n.claim(1, longLease, "Authorization", "Bearer "+name).want(200, "token=1")
		}
	})
}
