package servecmd

import (
	"net/http"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

func TestHTTPSharesLocksAndMetricsWithTheLockPort(t *testing.T) {
	t.Parallel()
	web := testenv.FreeAddr(t)
	s := clitest.StartServer(t, "--http-listen", web)
	s.AwaitLog(`"http":"` + web)
	clitest.AcquireToken(t, s.Env(), "taken", "--lease", "250s")
	client := http.Client{Timeout: testenv.Patience}
	for _, key := range []string{"taken", "free"} {
		resp, err := client.Post("http://"+web+"/v1/acquire", "application/json", strings.NewReader(`{"key": "`+key+`", "lease": "250s"}`))
		if err != nil {
			t.Fatal(err)
		}
		resp.Body.Close()
	}
	_, scrape := clitest.Get(t, s.Admin, "/metrics")
	has(t, scrape, "ticketing_keys_held 2", "ticketing_http_connections_limit 4096",
		`ticketing_http_requests_total{code="held",operation="acquire"} 1`, `ticketing_http_requests_total{code="ok",operation="acquire"} 1`)
}
