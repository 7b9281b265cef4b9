package metrics

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/core/service"
)

func TestOldNamesHaveTheSameValues(t *testing.T) {
	m := New(Config{})
	m.Watch(Sources{Service: func() service.Stats { return service.Stats{Acquires: 7} }})
	answer := httptest.NewRecorder()
	m.Handler().ServeHTTP(answer, httptest.NewRequest(http.MethodGet, "/metrics", nil))
	for _, want := range []string{`ticketing_lane_in_use{lane="acquire"} 7`, `ticketing_requests_in_flight{type="acquire"} 7`} {
		if !strings.Contains(answer.Body.String(), want+"\n") {
			t.Errorf("missing: %s", want)
		}
	}
}
