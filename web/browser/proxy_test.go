package browser

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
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
	return runNginx(t, "", s.Admin, omitted...)
}

// startBalancer is startNginx for several nodes, which get the requests in turn.
func startBalancer(t *testing.T, nodes []*testcluster.Node) string {
	t.Helper()
	var servers strings.Builder
	for _, s := range nodes {
		fmt.Fprintf(&servers, "server %s fail_timeout=2s; ", s.Admin)
	}
	return runNginx(t, "upstream consoles { "+servers.String()+"}", "consoles")
}

func runNginx(t *testing.T, upstream, target string, omitted ...string) string {
	t.Helper()
	nginx := need.Tool(t, "/usr/sbin/nginx")
	page, err := os.ReadFile("../../docs/reverse-proxy.md")
	if err != nil {
		t.Fatal(err)
	}
	_, locations, _ := strings.Cut(string(page), "```nginx")
	locations, _, _ = strings.Cut(locations, "```")
	locations = strings.ReplaceAll(locations, "127.0.0.1:5280", target)
	for _, directive := range omitted {
		locations = strings.ReplaceAll(locations, directive, "#")
	}
	dir, addr := t.TempDir(), testenv.FreeAddr(t)
	config := fmt.Sprintf(`daemon off; master_process off; pid pid; events {}
		http {
			access_log off; client_body_temp_path t; proxy_temp_path t; fastcgi_temp_path t; uwsgi_temp_path t; scgi_temp_path t;
			%s server { listen %s; %s }
		}`, upstream, addr, locations)
	if err := os.WriteFile(filepath.Join(dir, "nginx.conf"), []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	testcluster.Run(t, exec.Command(nginx, "-p", dir, "-c", "nginx.conf", "-e", "stderr"))
	testenv.Await(t, "nginx accepts connections", func() bool {
		conn, err := net.DialTimeout("tcp", addr, timeout)
		return err == nil && conn.Close() == nil
	})
	return "http://" + addr + "/locks/"
}

func TestConsoleWorksUnderAPathOfNginx(t *testing.T) {
	s := startAlone(t)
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
	w.signIn(s, c.tokens["viewer"]) // cookies ignore the port
	w.open(startNginx(t, s, "proxy_set_header Upgrade"))
	w.awaitText("pass the headers Upgrade and Connection")
	w.open(startNginx(t, s, "proxy_set_header Host"))
	w.awaitText(fmt.Sprintf("the server received the host %q", s.Admin))
	w.awaitText("proxy_set_header Host $http_host")
	s.AwaitLog("console WebSocket rejected")
	w.open("about:blank") // before nginx stops
}
