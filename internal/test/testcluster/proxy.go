package testcluster

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// Proxies are the programs that docs/operate/reverse-proxy.md has a configuration for.
var Proxies = []string{"nginx", "haproxy"}

// streamModule is where Debian installs nginx's proxy for TCP.
const streamModule = "/usr/lib/nginx/modules/ngx_stream_module.so"

// nginxMain is what a distribution's nginx.conf has, for a process that writes only to its own directory.
const nginxMain = `load_module ` + streamModule + `;
daemon off;
master_process off;
pid nginx.pid;
error_log stderr;
events {}
`

// nginxPaths replace the system's directories in the block http.
const nginxPaths = `http {
access_log off;
client_body_temp_path body; proxy_temp_path proxy; fastcgi_temp_path fastcgi; uwsgi_temp_path uwsgi; scgi_temp_path scgi;
`

// Proxy is a real proxy in front of a cluster.
type Proxy struct {
	URL, Addr string   // of the HTTP API, and of the lock port
	Env       []string // like Cluster.Env, with only the proxy's addresses
}

// StartProxy runs one of the Proxies with its configuration from docs/operate/reverse-proxy.md. The cluster needs TLS. edits are
// pairs of a text in the configuration and its replacement.
func (c *Cluster) StartProxy(program string, edits ...string) Proxy {
	c.t.Helper()
	path, dir := need.Tool(c.t, program), c.t.TempDir()
	web, locks := testenv.FreeAddr(c.t), testenv.FreeAddr(c.t)
	proxy := Proxy{URL: "https://" + web, Addr: locks}
	proxy.Env = c.env(proxy.Addr, proxy.URL)

	certificate, node := filepath.Join(dir, "proxy.pem"), c.Nodes[0].Dir
	c.check(os.WriteFile(certificate, slices.Concat(c.read(node+"/tls/server.pem"), c.read(node+"/tls/server-key.pem")), 0o600))
	edits = append(edits, "10.0.0.9:5227", web, "10.0.0.9:5225", locks)
	edits = append(edits, "/etc/ticketing/proxy.pem", certificate, "/etc/ticketing/ca.pem", c.CAFile)
	for i, n := range c.Nodes {
		edits = append(edits, fmt.Sprintf("10.0.0.%d:5227", i+1), n.HTTP, fmt.Sprintf("10.0.0.%d:5225", i+1), n.Addr)
	}
	config := strings.NewReplacer(edits...).Replace(c.documented(program))
	if strings.Contains(config, "10.0.0.") {
		c.t.Fatalf("an address is not on loopback:\n%s", config)
	}

	file := filepath.Join(dir, "proxy.conf")
	cmd := exec.Command(path, "-db", "-f", file)
	if program == "nginx" {
		if _, err := os.Stat(streamModule); err != nil {
			need.Missing(c.t, "libnginx-mod-stream")
		}
		config = nginxMain + strings.Replace(config, "http {", nginxPaths, 1)
		cmd = exec.Command(path, "-p", dir, "-c", file)
	}
	c.check(os.WriteFile(file, []byte(config), 0o600))
	run(c.t, program, cmd, nil)
	testenv.Await(c.t, program+" to be ready", func() bool { return c.answersOK(proxy.URL + "/v1/ready") })
	return proxy
}

// documented returns the first block of docs/operate/reverse-proxy.md in this language.
func (c *Cluster) documented(language string) string {
	manual := string(c.read(filepath.Join(testenv.Root(c.t), "docs/operate/reverse-proxy.md")))
	_, block, found := strings.Cut(manual, "```"+language+"\n")
	if !found {
		c.t.Fatalf("docs/operate/reverse-proxy.md has no configuration for %s", language)
	}
	block, _, _ = strings.Cut(block, "```")
	return block
}
