package node

import (
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/core/service"
)

func TestLostGrantsAreLoggedOnceAMinuteAndKeptForADay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		l := lostGrants{log: slog.New(slog.NewTextHandler(&log, nil))}
		ask := func(key string, token uint64) {
			l.GrantLost(service.LostGrant{Key: key, Token: token, Client: lock.Holder{Name: "web", Addr: "h:1"}})
		}
		ask("typo", 123456)
		if l.recent() != nil || log.Len() > 0 {
			t.Fatalf("a token that no clock has made: got %+v, %q", l.recent(), &log)
		}

		first := time.Now()
		token := uint64(first.UnixMicro())
		for range 90 {
			ask("a", token)
			time.Sleep(time.Second)
		}
		ask("b", token)
		want := replica.LostGrants{Count: 91, First: first, Last: time.Now(), Key: "b", Client: "web h:1"}
		time.Sleep(24*time.Hour - time.Second)
		if got := l.recent(); got == nil || *got != want || strings.Count(log.String(), "level=WARN") != 2 {
			t.Fatalf("got %+v, and the log:\n%s", got, &log)
		}

		time.Sleep(time.Second)
		if got := l.recent(); got != nil {
			t.Fatalf("after a day: got %+v", got)
		}
		ask("c", token)
		if got := l.recent(); got.Count != 1 {
			t.Errorf("the next time: got %+v", got)
		}
	})
}
