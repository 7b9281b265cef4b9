//go:build e2e

package deploycmd

import (
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// companyServices is a chat, a collector and an identity provider at https://example.com. The hosts reach it only through a proxy
// on the workstation, which needs a password.
type companyServices struct {
	server    *httptest.Server
	requested sync.Map // by path
}

func startCompanyServices(h *hosts) *companyServices {
	c := &companyServices{}
	c.server = httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		c.requested.Store(r.URL.Path, true)
		if r.URL.Path == "/.well-known/openid-configuration" {
			const text = `{"issuer": %[1]q, "authorization_endpoint": "%[1]s/authorize", "token_endpoint": %[1]q, "jwks_uri": %[1]q}`
			fmt.Fprintf(w, text, "https://example.com")
		}
	}))
	proxy := &httptest.Server{Listener: h.listen(workstation, 3128), Config: &http.Server{Handler: http.HandlerFunc(c.tunnel)}}
	proxy.Start()
	h.t.Cleanup(c.server.Close)
	h.t.Cleanup(proxy.Close)
	return c
}

func (c *companyServices) tunnel(w http.ResponseWriter, r *http.Request) {
	if r.Header.Get("Proxy-Authorization") != "Basic "+base64.StdEncoding.EncodeToString([]byte("locks:p@ssw0rd")) {
		w.WriteHeader(http.StatusProxyAuthRequired)
		return
	}
	service, err := net.Dial("tcp", c.server.Listener.Addr().String())
	if err != nil {
		return
	}
	defer service.Close()
	node, _, err := http.NewResponseController(w).Hijack()
	if err != nil {
		return
	}
	defer node.Close()
	io.WriteString(node, "HTTP/1.1 200 OK\r\n\r\n")
	go io.Copy(service, node)
	io.Copy(node, service)
}

func (c *companyServices) await(t *testing.T, path string) {
	t.Helper()
	testenv.Await(t, "a request for "+path, func() bool {
		_, found := c.requested.Load(path)
		return found
	})
}

const companySpec = `name = "locks"
target = "systemd"
http = true
otlp_endpoint = "https://example.com/v1/traces"
client_tls.client_certificates = true
settings.trace.sample_ratio = 1.0
settings.admin.oidc = {issuer = "https://example.com", client_id = "locks", grant = [{group = "ops", role = "admin"}]}
node = [{id = "a", hosts = ["a"]}]
client = [{name = "app"}, {name = "leaked"}]
admin = [{name = "ops", role = "admin"}, {name = "eve", role = "operator"}]
[outbound]
proxy = "locks@workstation:3128"
`

func TestANodeBehindACompanysProxyAndCA(t *testing.T) {
	t.Parallel()
	need.Tool(t, "curl")
	h := newHosts(t, "a")
	h.installProgram()
	company := startCompanyServices(h)
	h.write(workstation, "/run/cluster.toml", companySpec)
	h.write("a", "/etc/ticketing/local.env", "OTEL_BSP_SCHEDULE_DELAY=100\n")
	h.run(`for b in locks foreign; do ticketing generate render /run/cluster.toml --out $b; done
		echo https://example.com/chat > locks/webhook-url; echo p@ssw0rd > locks/proxy-password; ticketing generate render locks
		cp -a locks/clients/leaked .; scp /usr/local/bin/ticketing root@a:/usr/local/bin/ticketing
		ticketing generate installer locks a --no-program | ssh root@a sh`)
	const (
		useLock = "ticketing run job --client-file locks/clients/app/client.json -- true"
		post    = "curl -sS --cacert locks/clients/app/ca.pem -H 'Content-Type: application/json' "
		asUser  = "ticketing webhook test chat --admin https://a:5280 --ca locks/admins/ops/ca.pem --credential-file locks/admins/"
	)

	t.Log("without the CA, the failures are shown")
	h.await(useLock+"; ticketing status --bundle locks", "traces could not be exported: the collector's certificate isn't trusted")
	h.exits(exitcode.Error, "ticketing webhook test --bundle locks", "sent by node a", "unknown authority", "[outbound]")

	t.Log("an apply adds the CA without a restart")
	cas := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: company.server.Certificate().Raw}))
	cas += h.run("cat foreign/nodes/a/tls/cluster-ca.pem foreign/nodes/a/tls/client-ca.pem")
	h.run(`echo 'ca = """` + cas + `"""' | cat /run/cluster.toml - | sed 's/, {name = "leaked"}//' > locks/cluster.toml`)
	const newReceiver = `[[settings.webhook.receiver]]\nname = "chat"\nurl_file = "webhook-chat"\n` // the old one pauses between attempts
	h.run("mv locks/webhook-url locks/webhook-chat; printf '" + newReceiver + "' >> locks/cluster.toml")
	h.exits(0, "ticketing generate render locks; ticketing generate verify locks; ticketing apply locks", "REVOKE")
	h.run(useLock)
	company.await(t, "/v1/traces")
	company.await(t, "/chat") // the server's own greeting
	h.await("ticketing status --bundle locks --strict", "healthy")
	h.exits(0, post+`-H 'Origin: https://a:5280' -d '{"console": "https://a:5280/"}' https://a:5280/api/v1/session/provider/start`,
		"https://example.com/authorize")
	h.exits(0, asUser+"ops/admin-token", "accepted: HTTP status 200")
	h.exits(0, "! "+asUser+"eve/admin-token", "role")
	h.exits(0, "! ticketing webhook test chta --bundle locks", "Use one of: chat")
	h.exits(0, "ssh root@a ticketing webhook test", "accepted: HTTP status 200")

	t.Log("a support archive leaves out the proxy's password")
	h.run("ssh root@a ticketing support --output - > support.tar.gz")
	if strings.Contains(h.run("gzip -dc support.tar.gz"), "ssw0rd") {
		t.Error("the archive has the password")
	}

	t.Log("without a bundle, the environment names the proxy and the CA")
	h.write(workstation, "/run/company.pem", cas)
	h.run(`echo 'webhook.url_file = "locks/webhook-chat"' > single.toml`)
	const environment = "HTTPS_PROXY=http://locks:p%40ssw0rd@workstation:3128 NO_PROXY=none SSL_CERT_FILE=/run/company.pem "
	h.exits(0, environment+"ticketing webhook test --config single.toml", "accepted: HTTP status 200")

	t.Log("the company's CAs don't authenticate a client, an admin or a node")
	h.run("cat {locks,foreign}/nodes/a/tls/cluster-ca.pem > both.pem") // or the command itself would refuse the certificate
	const status = "ticketing status --node a:5226 --ca both.pem --cert $c.pem --key $c-key.pem"
	const acquire = post + `-f --cert $c.pem --key $c-key.pem -H "Authorization: Bearer $(cat locks/clients/app/token)" ` +
		`-d '{"key": "k"}' https://a:5227/v1/acquire`
	for cert, line := range map[string]string{"clients/app/client": acquire, "admins/ops/operator": status, "nodes/a/tls/node": status} {
		if out := h.run("c=foreign/" + cert + "; ! " + line); strings.Contains(out, "No request was sent") {
			t.Errorf("the node never saw %s: %s", cert, out)
		}
		h.run("c=locks/" + cert + "; " + line)
	}
}
