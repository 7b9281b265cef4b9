//go:build e2e && unix

package mistakes

import (
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

func TestEveryNodeAnnouncesTheIdentityAndRefusesAClientOfAnother(t *testing.T) {
	t.Parallel()
	const header = "Ticketing-Identity"
	c := testcluster.Start(t, testcluster.Options{})
	client := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: 10 * time.Second}
	ask := func(method, url, follows string) (status int, identity string) {
		request, _ := http.NewRequest(method, url, strings.NewReader(`{"key": "k"}`))
		request.Header = http.Header{"Content-Type": {"application/json"}, "Authorization": {"Bearer " + c.Token()}, header: {follows}}
		testenv.Await(t, "an answer with an identity from "+url, func() bool {
			request.Body, _ = request.GetBody()
			response, err := client.Do(request)
			if err != nil {
				return false
			}
			defer response.Body.Close()
			status, identity = response.StatusCode, response.Header.Get(header)
			return identity != ""
		})
		return status, identity
	}

	_, own := ask(http.MethodGet, c.Leader().URL+"/v1/ready", "")
	if !regexp.MustCompile(`^[0-9a-f]{16}-[0-9a-f]{16}-\d+$`).MatchString(own) {
		t.Fatalf("got the identity %q", own)
	}
	for _, n := range c.Nodes {
		for _, test := range []struct {
			method, path, follows string
			want                  int
		}{
			{http.MethodGet, "ready", "", http.StatusOK},
			{http.MethodPost, "holders", own, http.StatusOK},
			{http.MethodPost, "acquire", "0000000000000001-0000000000000001-1", http.StatusServiceUnavailable},
		} {
			status, identity := ask(test.method, n.URL+"/v1/"+test.path, test.follows)
			if status != test.want || identity != own {
				t.Errorf("%s at %s: got %d and %s, want %d and %s", test.path, n.ID, status, identity, test.want, own)
			}
		}
	}
}
