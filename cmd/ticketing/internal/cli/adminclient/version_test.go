package adminclient

import (
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// followerOfSlowLeader answers all requests at once, except for the overview.
type followerOfSlowLeader struct{}

func (followerOfSlowLeader) RoundTrip(r *http.Request) (*http.Response, error) {
	if strings.HasSuffix(r.URL.Path, "/overview") {
		<-r.Context().Done()
		return nil, r.Context().Err()
	}
	body := strings.NewReader(`{"id": "b", "version": "0.11.0", "leader": {"id": "a"}}`)
	return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(body)}, nil
}

func TestASlowLeaderDelaysOnlyTheFirstRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		follower := Endpoint{Name: "b", URL: "http://127.0.0.1", Transport: followerOfSlowLeader{}}
		c := Client{Servers: []Endpoint{follower.RefusingOld()}}
		began := time.Now()
		for range 3 {
			if err := c.Get(t.Context(), "/keys", nil, new(struct{})); err != nil {
				t.Fatal(err)
			}
		}
		if took := time.Since(began); took != versionTimeout {
			t.Errorf("three requests took %v, want %v", took, versionTimeout)
		}
	})
}

func TestOnlyVersionsBeforeTheEleventhAreTooOld(t *testing.T) {
	for version, want := range map[string]bool{
		"0.1.0": true, "0.9.0+1a2b3c4": true, "0.10.0": true, "0.10.1+1a2b3c4": true,
		"0.11.0": false, "0.12.0-dev": false, "0.100.0": false, "1.0.0": false, "": false,
	} {
		if got := isTooOld(version); got != want {
			t.Errorf("%q: got %t, want %t", version, got, want)
		}
	}
}
