//go:build e2e && unix

package mistakes

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// delayed sends an acquire to a proxy that keeps it, as the network does while a node's machine is paused. The caller
// gives up. The result delivers the request to the node, and returns the body of the answer.
func delayed(t *testing.T, c *testcluster.Cluster, to *testcluster.Node, body string) (deliver func() string) {
	ctx, giveUp := context.WithCancel(t.Context())
	defer giveUp()
	var kept []byte
	proxy := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		kept, _ = io.ReadAll(r.Body) // the node rejects an incomplete one
		giveUp()
		<-r.Context().Done()
	}))
	defer proxy.Close()

	client := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: testenv.Patience}
	post := func(ctx context.Context, url string, body []byte) string {
		request, _ := http.NewRequestWithContext(ctx, http.MethodPost, url+"/v1/acquire", bytes.NewReader(body))
		request.Header = http.Header{"Content-Type": {"application/json"}, "Authorization": {"Bearer " + c.Token()}}
		response, err := client.Do(request)
		if err != nil {
			return err.Error()
		}
		defer response.Body.Close()
		answer, _ := io.ReadAll(response.Body) // the caller checks it
		return string(answer)
	}
	post(ctx, proxy.URL, []byte(body))
	return func() string { return post(t.Context(), to.URL, kept) }
}

// A follower's machine pauses with an acquire on its way. The client repeats that elsewhere, and its job succeeds.
func TestLateAcquireTakesNoKeyAfterItsJobHasEnded(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, testcluster.Options{})
	const key = "report"
	const acquire = `{"key": "report", "claim": "0123456789abcdef0123456789abcdef", "lease": "250s", "job": true}`
	leader := c.Leader()
	deliver := delayed(t, c, c.Follower(), acquire)

	token := leader.Post("acquire", acquire).Token
	released := leader.Post("release", `{"key": %q, "token": "%d", "outcome": "succeeded"}`, key, token)
	if released.Status != http.StatusOK {
		t.Fatalf("release: got %s", released.Body)
	}

	answer := deliver()
	if !strings.Contains(answer, `"code":"superseded"`) {
		t.Errorf("the late request got %s", answer)
	}
	awaitResult(t, c, c.Leader(), []string{"jobs", key, "--json"}, func(r testcluster.Result) bool {
		return strings.Contains(r.Output, `"state":"succeeded"`)
	})
	grantOf(t, c, key)
}
