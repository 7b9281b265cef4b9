package forward

import (
	"context"
	"io"
	"net/http"
	"net/url"
	"testing"
	"testing/synctest"
	"time"
)

// The other node sees an administrator. The stream is reused.
func TestAskAnotherNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := cluster(t, "n1", "n2", "n3")
		c["n3"].extra = func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/api/v1/x/slow" {
				<-r.Context().Done()
			}
			if r.URL.Path == "/api/v1/x/missing" {
				w.WriteHeader(http.StatusNotFound)
			}
			io.WriteString(w, `{"node":"n3"}`)
		}
		for range 3 {
			var got struct{ Node string }
			err := c["n2"].forward.Ask(t.Context(), peerOf("n3"), "/x/y", url.Values{"limit": {"7"}}, &got)
			if err != nil || got.Node != "n3" {
				t.Fatalf("answer of n3: got %+v, %v", got, err)
			}
		}
		list := c["n3"].requests()
		if who := list[0].who; len(list) != 3 || list[0].path != "/api/v1/x/y?limit=7&local=1" || who.Name != "server@n2" || who.Role != RoleAdmin {
			t.Errorf("requests to n3: got %+v", list)
		}
		for range 3 {
			if err := c["n2"].forward.Ask(t.Context(), peerOf("n3"), "/x/missing", nil, new(any)); err == nil {
				t.Error("a refusal counts as an answer")
			}
		}
		if n := c["n2"].dialled(); n != 1 {
			t.Errorf("got %d dials for three answers and three refusals, want 1", n)
		}
		if err := c["n2"].forward.Ask(t.Context(), peerOf("n9"), "/x/y", nil, new(any)); err == nil {
			t.Error("an unknown node answered")
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		began := time.Now()
		if err := c["n2"].forward.Ask(ctx, peerOf("n3"), "/x/slow", nil, new(any)); err == nil || time.Since(began) != time.Second {
			t.Errorf("node that doesn't answer: got %v after %v, want an error after 1s", err, time.Since(began))
		}
	})
}
