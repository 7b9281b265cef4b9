package admin

import (
	"net/http"
	"net/http/httptest"
	"testing"
)

func TestOldParameterIsRenamed(t *testing.T) {
	for query, want := range map[string]string{
		"here=1&key=a%26b": "key=a%26b&local=1",
		"here=1&local=0":   "local=0",
		"here=1&key=%zz":   "here=1&key=%zz", // the API rejects it
	} {
		var got string
		h := withOldParameter(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { got = r.URL.RawQuery }))
		h.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, "/api/v1/key?"+query, nil))
		if got != want {
			t.Errorf("%s became %s, want %s", query, got, want)
		}
	}
}
