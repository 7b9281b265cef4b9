package servecmd

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// On a public address, the console and the metrics require TLS and a credential. Session cookies are
// secure.
func TestConsoleForOtherMachines(t *testing.T) {
	t.Parallel()
	cert, key := selfSigned(t)
	pem, err := os.ReadFile(cert)
	if err != nil {
		t.Fatal(err)
	}
	trust := x509.NewCertPool()
	trust.AppendCertsFromPEM(pem)
	file := filepath.Join(t.TempDir(), "credentials")
	token := map[string]string{}
	for _, role := range []string{"metrics", "viewer"} {
		r := clitest.Run(t, nil, "admin", "credential", "add", "the-"+role, "--role", role, "--file", file)
		token[role] = strings.TrimSpace(r.Stdout)
	}
	port := fmt.Sprint(testenv.FreePort(t))
	clitest.StartServer(t, "--admin-listen", "0.0.0.0:"+port, "--admin-cert", cert, "--admin-key", key, "--admin-credentials-file", file,
		"--admin-audit-file", filepath.Join(t.TempDir(), "audit.jsonl"))
	url := "https://127.0.0.1:" + port
	client := http.Client{Timeout: testenv.Patience, Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: trust}}}
	ask := func(method, path, token, body, host string) *http.Response {
		t.Helper()
		req, err := http.NewRequest(method, url+path, strings.NewReader(body))
		if err != nil {
			t.Fatal(err)
		}
		if token != "" {
			req.Header.Set("Authorization", "Bearer "+token)
		}
		req.Host = host
		answer, err := client.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		defer answer.Body.Close()
		io.Copy(io.Discard, answer.Body)
		return answer
	}
	for _, test := range []struct {
		path, token, host string
		status            int
	}{
		{"/livez", "", "", 200}, {"/readyz", "", "", 200}, {"/metrics", "", "", 401}, {"/metrics", token["metrics"], "", 200},
		{"/api/v1/node", token["metrics"], "", 403}, {"/api/v1/node", token["viewer"], "", 200}, {"/api/v1/node", token["viewer"], "localhost", 200},
		{"/api/v1/node", token["viewer"], "evil.example", 403}, {"/debug/pprof/", token["viewer"], "", 403},
	} {
		if answer := ask("GET", test.path, test.token, "", test.host); answer.StatusCode != test.status {
			t.Errorf("%s with host %q: got status %d, want %d", test.path, test.host, answer.StatusCode, test.status)
		}
	}
	answer := ask("POST", "/api/v1/session", "", fmt.Sprintf(`{"token":%q}`, token["viewer"]), "")
	if c := answer.Cookies(); len(c) != 1 || !strings.HasPrefix(c[0].Name, "__Host-ticketing-") || !c[0].Secure || !c[0].HttpOnly {
		t.Errorf("sign in: got status %d, cookies %+v", answer.StatusCode, c)
	}
	credential := clitest.WriteFile(t, "credential", token["viewer"])
	if r := clitest.Run(t, nil, "status", "--admin", url, "--ca", cert, "--credential-file", credential); r.Code != exitcode.OK {
		t.Errorf("got %v", r)
	}
	if r := clitest.Run(t, nil, "status", "--admin", url, "--credential-file", credential); r.Code != exitcode.Error || !strings.Contains(r.Stderr, "--ca") {
		t.Errorf("without --ca: %v", r)
	}
}

// An empty credentials file counts as none, so the server must not listen on a public address.
func TestConsoleForOtherMachinesRequiresACredential(t *testing.T) {
	t.Parallel()
	cert, key := selfSigned(t)
	r := clitest.Run(t, nil, "serve", "--listen", "127.0.0.1:0", "--admin-listen", "0.0.0.0:0", "--admin-cert", cert, "--admin-key", key,
		"--admin-credentials-file", clitest.WriteFile(t, "credentials", ""))
	if r.Code != exitcode.Error || !strings.Contains(r.Stderr, "without TLS and admin tokens") {
		t.Errorf("got %v", r)
	}
}
