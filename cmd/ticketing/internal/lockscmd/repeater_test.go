package lockscmd

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
)

// The leader dies before it has answered the first action, and its successor answers the second.
func TestAnActionWithATokenIsRepeatedIfItsFirstAnswerIsLost(t *testing.T) {
	t.Parallel()
	const (
		stale    = `{"error":{"code":"stale_token","message":"the key is no longer held"}}`
		noneLeft = `{"released":0,"remaining":0}`
		held     = `{"row":{"key":"k"},"holders":[{"key":"k","token":"7"}]}`
		ended    = `{"row":{"key":"k"},"grants":[{"token":"7","end":"released"}]}`
	)
	for _, c := range []struct {
		line, answer string
		code         int
		text         string
	}{
		{"release k --token 7", `{}`, exitcode.OK, "released"},
		{"release k --token 7 --now", stale, exitcode.OK, "no longer held"},
		{"release-all --prefix k --up-to-token 7", `{"released":2,"remaining":0}`, exitcode.OK, "released locks: 2"},
		{"release-all --prefix k --up-to-token 7", noneLeft, exitcode.OK, "no matching lock is left"},
		{"release-all --client web --up-to-token 7", noneLeft, exitcode.Indeterminate, "may still be held"},
		{"stop k", `{}`, exitcode.OK, "the work has ended"},
		{"stop k", stale, exitcode.OK, "the work has ended"},
		{"stop k --pause 1h", stale, exitcode.Indeterminate, "The result is unknown"},
	} {
		t.Run(c.line, func(t *testing.T) {
			t.Parallel()
			var actions atomic.Int32
			leader := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				switch {
				case r.Method == http.MethodGet && actions.Load() == 0:
					fmt.Fprint(w, held)
				case r.Method == http.MethodGet:
					fmt.Fprint(w, ended)
				case actions.Add(1) == 1:
					panic(http.ErrAbortHandler)
				case c.answer == stale:
					http.Error(w, stale, http.StatusConflict)
				default:
					fmt.Fprint(w, c.answer)
				}
			}))
			t.Cleanup(leader.Close)
			r := clitest.Run(t, []string{"TICKETING_ADMIN=" + leader.URL}, strings.Fields("locks "+c.line)...)
			if r.Code != c.code || !strings.Contains(r.Stdout+r.Stderr, c.text) || actions.Load() != 2 {
				t.Errorf("got %v after %d actions, want %d and %q", r, actions.Load(), c.code, c.text)
			}
		})
	}
}
