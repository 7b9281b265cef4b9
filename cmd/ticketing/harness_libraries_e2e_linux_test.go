//go:build e2e

package main

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/deploy"
)

// libraryDriver is a small program around one library. It reads and prints lines:
//
//	hold KEY LEASE [WAIT]   Print "held TOKEN" when the work starts. It lasts until "release" or the loss of the lock.
//	                        Then print "end ok", "end lost", "end unauthorized" or "end error TEXT". Times are seconds.
//	check                   Print "valid" if the work runs and the library says that time remains.
//	release                 End the work.
type libraryDriver struct {
	t       *testing.T
	name    string
	process *os.Process
	input   io.Writer
	lines   <-chan string
}

func startLibraryDriver(t *testing.T, name string, command, env []string) *libraryDriver {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), command[0], command[1:]...)
	cmd.Env = env
	log := readLines(t, &cmd.Stderr)
	input, inErr := cmd.StdinPipe()
	output, outErr := cmd.StdoutPipe()
	if err := errors.Join(inErr, outErr, cmd.Start()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		cmd.Wait()
		if t.Failed() {
			t.Logf("%s logged:\n%s", name, log)
		}
	})
	return &libraryDriver{t, name, cmd.Process, input, driverLines(output)}
}

func driverLines(r io.Reader) <-chan string {
	lines := make(chan string, 16)
	go func() {
		defer close(lines)
		for scan := bufio.NewScanner(r); scan.Scan(); {
			lines <- scan.Text()
		}
	}()
	return lines
}

func (d *libraryDriver) send(words ...any) { fmt.Fprintln(d.input, words...) }

// scan reads the next line, which must match the format.
func (d *libraryDriver) scan(format string, values ...any) error {
	select {
	case line := <-d.lines:
		if _, err := fmt.Sscanf(line, format, values...); err != nil {
			return fmt.Errorf("%s printed %q, want %q", d.name, line, format)
		}
		return nil
	case <-time.After(timeout):
		return fmt.Errorf("%s printed nothing, want %q", d.name, format)
	}
}

func (d *libraryDriver) expect(format string, values ...any) {
	d.t.Helper()
	if err := d.scan(format, values...); err != nil {
		d.t.Fatal(err)
	}
}

// held waits for the start of the work and returns its token.
func (d *libraryDriver) held(previous uint64) (token uint64) {
	d.t.Helper()
	if d.expect("held %d", &token); token <= previous {
		d.t.Fatalf("%s got token %d after %d", d.name, token, previous)
	}
	return token
}

func (d *libraryDriver) release() {
	d.t.Helper()
	d.send("release")
	d.expect("end ok")
}

// during calls work while the driver holds the key.
func (d *libraryDriver) during(key string, work func(key string) error) error {
	d.send("hold", key, scenarioLongLease)
	if err := d.scan("held"); err != nil {
		return err
	}
	err := work(key)
	d.send("release")
	return errors.Join(err, d.scan("end ok"))
}

// asLibraryDriver is an environment variable that makes the test binary the driver of the Go library.
const asLibraryDriver = "TICKETING_TEST_AS_DRIVER"

func init() {
	if os.Getenv(asLibraryDriver) != "" {
		driveGoLibrary()
		os.Exit(0)
	}
}

func libraryConfig(addrs []string, tokenFile, caFile string) client.Config {
	return client.Config{Addrs: addrs, TokenFile: tokenFile, TLS: client.TLS{Mode: client.TLSCA, CAFile: caFile}}
}

func driveGoLibrary() {
	var cfg client.Config // the library reads TICKETING_CLIENT_FILE itself
	if addrs := os.Getenv("TICKETING_ADDR"); addrs != "" {
		cfg = libraryConfig(strings.Split(addrs, ","), os.Getenv("TICKETING_TOKEN_FILE"), os.Getenv("TICKETING_CA"))
	}
	broker, err := client.New(cfg)
	if err != nil {
		panic(err)
	}
	commands := driverLines(os.Stdin)
	work := func(ctx context.Context, locks []*client.Ticket) error {
		fmt.Println("held", locks[0].Token())
		for {
			select {
			case <-ctx.Done():
				return ctx.Err()
			case command := <-commands:
				if command != "check" {
					return nil
				}
				if locks[0].Remaining() > 0 {
					fmt.Println("valid")
				}
			}
		}
	}
	for command := range commands {
		var key string
		var lease, wait time.Duration
		if n, _ := fmt.Sscanf(command, "hold %s %d %d", &key, &lease, &wait); n < 2 {
			continue
		}
		options := client.HoldOptions{Lease: lease * time.Second, Wait: wait * time.Second}
		switch err := broker.Hold(context.Background(), []string{key}, options, work); {
		case err == nil:
			fmt.Println("end ok")
		case errors.Is(err, client.ErrLost):
			fmt.Println("end lost")
		case errors.Is(err, client.ErrAuthFailed):
			fmt.Println("end unauthorized")
		default:
			fmt.Println("end error", err)
		}
	}
}

const swallowedPrefix = "swallow"

// swallowedGrant matches the extended reply A and the grant in JSON, for keys with that prefix.
var swallowedGrant = regexp.MustCompile(`(?s)(?:X\x00.A.{1,11}|"key":")(` + swallowedPrefix + `/[a-z]+)`)

// relayedCluster is a cluster from a generated bundle, with the clients "first" and "second". They reach it
// through relays. At first, a connection falls silent before a swallowedGrant. stopSwallowing
// closes such connections.
type relayedCluster struct {
	*testCluster
	dir            string
	urls           []string                // of the relays
	direct         map[*clusterNode]string // the nodes' own HTTP addresses
	trust          *tls.Config
	swallowing     context.Context
	stopSwallowing func()
	swallowed      sync.Map // of keys
}

func startRelayedCluster(t *testing.T) *relayedCluster {
	t.Helper()
	c := &relayedCluster{testCluster: &testCluster{t: t}, dir: t.TempDir(), direct: map[*clusterNode]string{}, trust: &tls.Config{RootCAs: x509.NewCertPool()}}
	c.swallowing, c.stopSwallowing = context.WithCancel(t.Context())
	spec := deploy.Spec{
		Name: "mixed", ClientTLS: deploy.ClientTLS{Mode: deploy.TLSGenerated},
		Clients: []deploy.Client{{Name: "first"}, {Name: "second"}}, Admins: []deploy.Admin{{Name: "ops", Role: "admin"}},
	}
	for _, id := range []string{"n1", "n2", "n3"} {
		addrs := freePorts(t, 3)
		port := func(i int) int { return int(netip.MustParseAddrPort(addrs[i]).Port()) }
		c.nodes = append(c.nodes, &clusterNode{id: id, client: addrs[0], dir: filepath.Join(c.dir, "nodes", id)})
		spec.Nodes = append(spec.Nodes, deploy.Node{ID: id, Hosts: []string{"127.0.0.1"}, DataDir: "data", ClientPort: port(0), RaftPort: port(1), AdminPort: port(2)})
	}
	bundle, err := deploy.Render(spec, deploy.Options{})
	if err == nil {
		err = bundle.Write(c.dir)
	}
	if err != nil {
		t.Fatal(err)
	}
	c.trust.RootCAs.AppendCertsFromPEM(c.read(c.clientFile("first", "ca.pem")))
	for _, n := range c.nodes {
		addrs := freePorts(t, 3)
		n.flags = []string{"--config", n.dir + "/ticketing.toml", "--log-format", "json", "--listen", addrs[0], "--http-listen", addrs[1]}
		c.direct[n], c.urls = addrs[1], append(c.urls, "https://"+addrs[2])
		c.relay(n, n.client, addrs[0])
		c.relay(n, addrs[2], addrs[1])
		c.start(n)
	}
	c.leader()
	return c
}

func (c *relayedCluster) read(file string) []byte {
	data, err := os.ReadFile(file)
	if err != nil {
		c.t.Fatal(err)
	}
	return data
}

func (c *relayedCluster) clientFile(name, file string) string {
	return filepath.Join(c.dir, "clients", name, file)
}

func (c *relayedCluster) clientEnv(name string) []string {
	return append(append(os.Environ(), c.env()...), "TICKETING_URL="+strings.Join(c.urls, ","),
		"TICKETING_TOKEN_FILE="+c.clientFile(name, "token"), "TICKETING_CA="+c.clientFile(name, "ca.pem"))
}

// relay forwards connections. It has the node's certificate, so it can read the replies.
func (c *relayedCluster) relay(n *clusterNode, from, to string) {
	cert, certErr := tls.LoadX509KeyPair(n.dir+"/tls/server.pem", n.dir+"/tls/server-key.pem")
	listener, err := tls.Listen("tcp", from, &tls.Config{Certificates: []tls.Certificate{cert}})
	if err := errors.Join(certErr, err); err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(func() { listener.Close() })
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			go c.forward(conn, to)
		}
	}()
}

func (c *relayedCluster) forward(conn net.Conn, to string) {
	defer conn.Close()
	node, err := tls.DialWithDialer(&net.Dialer{Timeout: timeout}, "tcp", to, c.trust)
	if err != nil {
		return
	}
	go func() {
		defer node.Close()
		io.Copy(node, conn)
	}()
	reply := make([]byte, 16<<10) // a whole TLS record
	for n := 0; err == nil; {
		n, err = node.Read(reply)
		if grant := swallowedGrant.FindSubmatch(reply[:n]); grant != nil && c.swallowing.Err() == nil {
			c.swallowed.Store(string(grant[1]), true)
			<-c.swallowing.Done()
			return
		}
		conn.Write(reply[:n])
	}
}

// holder asks a node for the token that holds a key, or 0. It also reports whether that node is the leader.
func (c *relayedCluster) holder(n *clusterNode, key string) (token uint64, leads bool) {
	request, _ := http.NewRequest("POST", "https://"+c.direct[n]+"/v1/holders", strings.NewReader(`{"key": "`+key+`"}`))
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("Authorization", "Bearer "+strings.TrimSpace(string(c.read(c.clientFile("second", "token")))))
	web := http.Client{Timeout: timeout, Transport: &http.Transport{TLSClientConfig: c.trust, DisableKeepAlives: true}}
	response, err := web.Do(request)
	if err != nil {
		return 0, false
	}
	defer response.Body.Close()
	var answer struct{ Holders []struct{ Token string } }
	if json.NewDecoder(response.Body).Decode(&answer) == nil && len(answer.Holders) > 0 {
		token = number(c.t, answer.Holders[0].Token)
	}
	return token, response.StatusCode == http.StatusOK && response.Header.Get("Ticketing-Forwarded") == ""
}

// leader replaces testCluster.leader, which has no TLS.
func (c *relayedCluster) leader() (found *clusterNode) {
	eventually(c.t, "a leader", func() bool {
		for _, n := range c.others(nil) {
			if _, leads := c.holder(n, "any"); leads {
				found = n
			}
		}
		return found != nil
	})
	return found
}

// killLeader kills the leader, and returns it when another node leads.
func (c *relayedCluster) killLeader() *clusterNode {
	n := c.leader()
	c.kill(n)
	c.leader()
	return n
}

func (c *relayedCluster) restart(n *clusterNode) {
	c.start(n)
	n.log.await(`"msg":"serving"`)
}
