package browser

import (
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// startNginx puts the documented configuration in front of a server, without the directives that
// begin with one of omitted. It returns the URL of the console.
func startNginx(t *testing.T, s *testcluster.Node, omitted ...string) string {
	t.Helper()
	locations := locationsFor(t, s.Admin)
	for _, directive := range omitted {
		locations = strings.ReplaceAll(locations, directive, "#")
	}
	return "http://" + runNginx(t, "", "", locations) + "/locks/"
}

// startBalancer is startNginx for several nodes, which get the requests in turn.
func startBalancer(t *testing.T, nodes []*testcluster.Node) string {
	t.Helper()
	var servers strings.Builder
	for _, s := range nodes {
		fmt.Fprintf(&servers, "server %s fail_timeout=2s; ", s.Admin)
	}
	return "http://" + runNginx(t, "upstream consoles { "+servers.String()+"}", "", locationsFor(t, "consoles")) + "/locks/"
}

// documented returns the block of docs/operate/reverse-proxy.md that begins with a text.
func documented(t *testing.T, language, start string) string {
	t.Helper()
	page, err := os.ReadFile("../../docs/operate/reverse-proxy.md")
	if err != nil {
		t.Fatal(err)
	}
	_, rest, found := strings.Cut(string(page), "```"+language+"\n"+start)
	if !found {
		t.Fatalf("docs/operate/reverse-proxy.md has no block that begins with %s", start)
	}
	rest, _, _ = strings.Cut(rest, "```")
	return start + rest
}

func locationsFor(t *testing.T, target string) string {
	t.Helper()
	return strings.ReplaceAll(documented(t, "nginx", "location"), "127.0.0.1:5280", target)
}

// runNginx runs nginx with one server block, and returns its address. listen has further words for that directive.
func runNginx(t *testing.T, upstream, listen, server string) string {
	t.Helper()
	nginx := need.Tool(t, "/usr/sbin/nginx")
	dir, addr := t.TempDir(), testenv.FreeAddr(t)
	config := fmt.Sprintf(`daemon off; master_process off; pid pid; events {}
		http {
			access_log off; client_body_temp_path t; proxy_temp_path t; fastcgi_temp_path t; uwsgi_temp_path t; scgi_temp_path t;
			%s server { listen %s %s; %s }
		}`, upstream, addr, listen, server)
	if err := os.WriteFile(filepath.Join(dir, "nginx.conf"), []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	testcluster.Run(t, exec.Command(nginx, "-p", dir, "-c", "nginx.conf", "-e", "stderr"))
	testenv.Await(t, "nginx accepts connections", func() bool {
		conn, err := net.DialTimeout("tcp", addr, timeout)
		return err == nil && conn.Close() == nil
	})
	return addr
}

// startClusterProxy is startNginx with the documented configuration for a bundle's nodes. It returns nginx's address.
func startClusterProxy(t *testing.T, c *testcluster.Cluster, omitted ...string) string {
	t.Helper()
	upstream := documented(t, "nginx", "upstream")
	for i, n := range c.Nodes {
		upstream = strings.Replace(upstream, fmt.Sprintf("%c.example.com:5280", 'a'+i), n.Admin, 1)
	}
	if strings.Contains(upstream, "example.com") {
		t.Fatalf("an address is not on loopback: %s", upstream)
	}
	ca := filepath.Join(filepath.Dir(c.AdminTokenFile), "ca.pem")
	pass := strings.Replace(documented(t, "nginx", "proxy_pass"), "/etc/ticketing/ca.pem", ca, 1)
	server := strings.Replace(locationsFor(t, "consoles"), "proxy_pass http://consoles/;", pass, 1)
	server += fmt.Sprintf("ssl_certificate %[1]s/tls/server.pem; ssl_certificate_key %[1]s/tls/server-key.pem;", c.Nodes[0].Dir)
	for _, directive := range omitted {
		server = strings.ReplaceAll(server, directive, "#")
	}
	return runNginx(t, upstream, "ssl", server)
}

func TestTheRecipeWorksWithACompanyCertificate(t *testing.T) {
	t.Parallel()
	need.Tool(t, "/usr/sbin/nginx")
	c := testcluster.Start(t, testcluster.Options{TLS: true})
	for _, n := range c.Nodes {
		issue := exec.Command(need.Tool(t, "openssl"), "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
			"-nodes", "-keyout", "tls/admin-key.pem", "-out", "tls/admin.pem", "-subj", "/CN=company",
			"-addext", "subjectAltName=DNS:*.example.com,IP:127.0.0.1")
		issue.Dir = n.Dir
		if out, err := issue.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		n.AwaitReady()
		n.Signal(syscall.SIGHUP)
	}

	web := http.Client{Timeout: timeout, Transport: &http.Transport{TLSClientConfig: c.TLSConfig(), DisableKeepAlives: true}}
	status := func(addr string) int {
		answer, err := web.Get("https://" + addr + "/locks/")
		if err != nil {
			t.Fatal(err)
		}
		answer.Body.Close()
		return answer.StatusCode
	}
	withoutName := startClusterProxy(t, c, "proxy_ssl_server_name")
	testenv.Await(t, "all nodes serve the company's certificate by default", func() bool {
		return status(withoutName) == http.StatusBadGateway
	})
	if got := status(startClusterProxy(t, c)); got != http.StatusOK {
		t.Errorf("got status %d, want 200", got)
	}
}

func TestTheRecipeWorksWithTheTLSOfABundle(t *testing.T) {
	t.Parallel()
	need.Tool(t, "/usr/sbin/nginx")
	c := testcluster.Start(t, testcluster.Options{TLS: true})
	addr := startClusterProxy(t, c)

	web := http.Client{Timeout: timeout, Transport: &http.Transport{TLSClientConfig: c.TLSConfig(), DisableKeepAlives: true}}
	openFeed := func() int {
		r, _ := http.NewRequest("GET", "https://"+addr+"/locks/api/v1/feed", nil) // the URL is valid
		r.Host = "ops.example.com"
		r.Header = http.Header{
			"Authorization": {"Bearer " + c.AdminToken()}, "Origin": {"https://ops.example.com"},
			"Connection": {"Upgrade"}, "Upgrade": {"websocket"},
			"Sec-Websocket-Version": {"13"}, "Sec-Websocket-Key": {"AAAAAAAAAAAAAAAAAAAAAA=="},
		}
		answer, err := web.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		answer.Body.Close()
		return answer.StatusCode
	}
	if status := openFeed(); status != http.StatusForbidden {
		t.Fatalf("without the setting: got status %d, want 403", status)
	}

	publicURL := strings.Split(documented(t, "toml", "[settings.admin]\npublic_url = "), `"`)[1]
	for _, n := range c.Nodes {
		n.AwaitReady()
		n.Set("admin.public_url", publicURL)
		n.Signal(syscall.SIGHUP)
	}
	inARow := 0
	testenv.Await(t, "a feed from each node, which nginx uses in turn", func() bool {
		inARow++
		if openFeed() != http.StatusSwitchingProtocols {
			inARow = 0
		}
		return inARow == len(c.Nodes)
	})
}

func TestConsoleWorksUnderAPathOfNginx(t *testing.T) {
	t.Parallel()
	s := startAlone(t, "--print-link")
	console := startNginx(t, s)
	w := openTab(t)
	w.open(strings.Replace(signInLink(t, s), s.AdminURL+"/", console, 1))
	w.await("document.querySelector('.frame[data-feed=open]')")
	if at := eval[string](w, "location.href"); at != console {
		t.Errorf("address after sign-in: got %s, want %s", at, console)
	}
	w.to("/keys")
	acquire(t, connect(t, s.Addr), "proxied", 200*time.Second)
	w.awaitText("proxied")
	w.check()
	w.expects("/locks/metrics", "401")
	if status := awaitPromise(w, `fetch('metrics').then((r) => r.status)`); status != 404 {
		t.Errorf("metrics: got status %d, want 404", status)
	}
	w.button("Sign out")
	w.await(`document.querySelector('input[name="token"]')`)
}

// The console is that of a follower, so the reason can come from either node.
func TestRejectedWebSocketShowsItsReason(t *testing.T) {
	t.Parallel()
	c := startCluster(t)
	s := c.Follower()
	w := openTab(t)
	w.expects("/api/v1/feed")
	w.signInAt(startNginx(t, s, "proxy_set_header Upgrade"), c.tokens["viewer"])
	w.awaitText("forward the Upgrade and Connection headers")
	w.signInAt(startNginx(t, s, "proxy_set_header Host"), c.tokens["viewer"])
	w.awaitText(fmt.Sprintf("the server received the host %q", s.Admin))
	w.awaitText("proxy_set_header Host $http_host")
	s.AwaitLog("console WebSocket rejected")
	w.open("about:blank") // before nginx stops
}
