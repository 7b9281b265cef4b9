package browser

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// A request handler's brief timeouts give the lock a row, and its log's trace ID leads to one of them.
func TestAStuckLockHasARowAndItsTimeoutsHaveTraces(t *testing.T) {
	t.Parallel()
	const callerTrace = "4bf92f3577b34da6a3ce929d0e0e4736"
	api := testenv.FreeAddr(t)
	s, tokens := startSingle(t, "--http-listen", api)
	hung := connectWith(t, client.Config{Addrs: []string{s.Addr}, Name: "sync-0 recount[1]"})
	acquire(t, hung, "inventory", 200*time.Second)
	for range 5 {
		body := strings.NewReader(`{"key": "inventory", "wait": "200ms", "name": "web-0 checkout[1]"}`)
		request, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "http://"+api+"/v1/acquire", body)
		if err != nil {
			t.Fatal(err)
		}
		request.Header.Set("Content-Type", "application/json")
		request.Header.Set("Traceparent", "00-"+callerTrace+"-00f067aa0ba902b7-00") // not sampled
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		response.Body.Close()
	}

	w := openTab(t)
	w.signIn(s, tokens["admin"])
	w.await(concern("Stuck lock") + "?.innerText.match(/inventory.*sync-0 recount/s)")
	w.inspect("stuck-overview", "")
	w.openConcern("Stuck lock")
	w.await(says("main", "sync-0 recount"))
	w.inspect("stuck-problem", "")

	w.to("/traces?q=" + callerTrace)
	w.await(says("h1", "Traces"))
	w.clickMoving(`main a[href^="#/trace?"]`)
	w.await(says("main", `not sampled\W+`+callerTrace))
	w.inspect("stuck-trace", "")
}
