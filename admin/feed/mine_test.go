package feed

import (
	"maps"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/base/scope"
)

func TestAConsoleForItsOwnKeysFollowsAChangeOfTheNamespaces(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		defer w.close()
		var namespaces atomic.Value
		w.hub.config.Mine = func(access.User) scope.Scope { return scope.Of(namespaces.Load().([]string), []string{"a/"}) }
		for _, key := range []string{"a/1", "a/b/1", "c"} {
			w.service.Acquire(w.session, service.Acquire{Key: key, Lease: time.Minute})
		}
		namespaces.Store([]string{"a/"})
		c := w.connect("bob")
		c.ask(map[string]any{"type": "subscribe", "query": requestQuery{Mine: true, Limit: 10}})
		expect := func(want ...string) {
			t.Helper()
			c.read(2 * statsTime)
			if got := slices.Sorted(maps.Keys(c.rows)); !slices.Equal(got, want) {
				t.Errorf("got %q, want %q", got, want)
			}
		}
		expect("a/1", "a/b/1")
		namespaces.Store([]string{"a/", "a/b/"})
		expect("a/1")
	})
}
