package api

import (
	"fmt"
	"math"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/contention"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/requests"
)

func TestContentionNamesTheHolderAndMeasuresTheKey(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, start := newWorld(t), time.Now()
		named := func(name string) *service.Session {
			c, _ := w.session()
			w.service.Identify(c, name)
			return c
		}
		slow, quick := named("api-0 checkout[7]"), named("web-1 shop[8]")
		for i := range uint64(10) {
			w.acquire(slow, "stock/42", 0)
			w.acquire(quick, "stock/42", time.Minute)
			time.Sleep(480 * time.Millisecond)
			w.service.Release(slow, "stock/42", 100+2*i)
			w.service.Release(quick, "stock/42", 101+2*i)
			time.Sleep(120 * time.Millisecond)
		}

		var c apitypes.Contention
		w.get("/contention?since=15m", &c)
		top := apitypes.TopCause{Blame: apitypes.Blame{Pattern: "stock/*", Cause: "holder", Holder: "api-0 checkout"}, Share: 1, MeanHold: 480}
		if c.Top == nil || *c.Top != top || c.Waiting != (apitypes.Waiting{Wait: 4800, Waits: 10}) || c.KnownSince != units.UnixMillis(start) {
			t.Errorf("got %+v with the top cause %+v", c, c.Top)
		}
		var k apitypes.KeyUse
		w.get("/contention/key?key=stock/42", &k)
		if k.Measured != 6000 || k.Utilization != 0.8 || k.Waits.Count != 10 || k.Holds.Max != 480 || math.Abs(k.Waits.P50-480) > 60 {
			t.Errorf("got %+v", k)
		}
		if len(c.Keys) != 1 || c.Keys[0] != k {
			t.Errorf("got the keys %+v, want %+v", c.Keys, k)
		}

		for _, from := range []time.Time{start.Add(-time.Hour), start.AddDate(-1, 0, 0), start.AddDate(1, 0, 0)} {
			var other apitypes.Contention
			w.get(fmt.Sprintf("/contention?from=%d&to=%d", from.UnixMilli(), from.Add(time.Minute).UnixMilli()), &other)
			if other.Top != nil || len(other.Rows) > 0 {
				t.Errorf("from %v: got %+v", from, other)
			}
		}
	})
}

func TestAShortHoldDoesNotExplainOneThatStillLasts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		c, _ := w.session()
		for range 3 {
			w.acquire(c, "k", time.Minute)
		}
		time.Sleep(5 * time.Millisecond)
		w.service.Release(c, "k", 100)
		time.Sleep(900 * time.Millisecond)
		var got apitypes.Contention
		w.get("/contention", &got)
		if got.Top == nil || got.Top.MeanHold != 0 {
			t.Errorf("got %+v, want no mean hold", got.Top)
		}
	})
}

func TestContentionRejectsBadRanges(t *testing.T) {
	w := newWorld(t)
	for _, query := range []string{
		"?since=", "?since=31d", "?since=-1h", "?since=soon", "?from=5", "?from=5&to=5", "?from=-1&to=5",
		"?from=1&to=9223372036854775807", "?since=1h&from=1&to=2", "/key", "/key?key=a%20b",
		"/requests?since=31d", "?pattern=a%20b", "/requests?pattern=a%20b",
	} {
		if got := w.as(access.Viewer, http.MethodGet, "/contention"+query, ""); got.Code != http.StatusBadRequest {
			t.Errorf("%s: got %d %s", query, got.Code, got.Body)
		}
	}
}

func TestAFailedTryNamesItsHolder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		for _, name := range []string{"batch-1 export[7]", "web-1 shop[8]", "web-2 shop[9]"} {
			c, _ := w.session()
			w.service.Identify(c, name)
			w.acquire(c, "cart:42", 0)
		}
		var r requests.Report
		w.get("/contention/requests?pattern=cart:*&program=web-*+shop", &r)
		want := requests.Blocker{Cause: "holder", Holder: "batch-1 export", Key: "cart:42", FailedTries: 2}
		if len(r.Rows) != 2 || len(r.Clients) != 2 || len(r.Blockers) != 1 || r.Blockers[0] != want {
			t.Errorf("got %+v", r)
		}
	})
}

func TestOnePodIsBlamedOnlyIfItStandsOut(t *testing.T) {
	row := func(holder string, wait int64) contention.Row {
		return contention.Row{Labels: contention.Labels{Pattern: "k", Holder: holder}, Counts: contention.Counts{Wait: wait}}
	}
	for wait, want := range map[int64]string{55: "sync-* syncd 1", 80: "sync-66d5f7c9b4-x2k9p syncd 0.8"} {
		rows := []contention.Row{row("sync-66d5f7c9b4-x2k9p syncd", wait), row("sync-66d5f7c9b4-qj7wb syncd", 100-wait)}
		top := programCauses(rows, contention.Counts{Wait: 100}, 0)[0]
		if got := fmt.Sprint(top.Holder, " ", top.Share); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
