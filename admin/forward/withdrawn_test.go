package forward

import (
	"context"
	"io"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/link"
)

func TestAWithdrawalEndsTheOpenConnectionsOfAnOperator(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := cluster(t, "n1")["n1"]
		var withdrawn atomic.Bool
		m.forward.config.Withdrawn = func(context.Context) bool { return withdrawn.Load() }
		m.extra = func(http.ResponseWriter, *http.Request) {}
		m.snapshots = slowRestore
		connect := func() *http.Client {
			c, err := m.streams.dial(t.Context(), func(c net.Conn) net.Conn { return stream{c, link.Identity{ID: "eve", Operator: true}} })
			if err != nil {
				t.Fatal(err)
			}
			return &http.Client{Transport: &http.Transport{DialContext: func(context.Context, string, string) (net.Conn, error) { return c, nil }}}
		}
		idle := connect()
		defer idle.CloseIdleConnections()
		ask := func(status int, text string) {
			t.Helper()
			res, err := idle.Get("http://node/api/v1/x/")
			if err != nil {
				t.Fatal(err)
			}
			defer res.Body.Close()
			if body, _ := io.ReadAll(res.Body); res.StatusCode != status || !strings.Contains(string(body), text) {
				t.Errorf("got %s %s, want %d %q", res.Status, body, status, text)
			}
		}
		ask(http.StatusOK, "")

		time.AfterFunc(3*withdrawnCheck, func() { withdrawn.Store(true) })
		res, err := connect().Post("http://node"+restorePath, "", &trickle{10, withdrawnCheck})
		if err == nil {
			_, err = io.ReadAll(res.Body)
			res.Body.Close()
		}
		if err == nil {
			t.Error("a transfer has continued after the withdrawal")
		}
		ask(http.StatusForbidden, "operator eve was withdrawn")
	})
}
