//go:build e2e && unix

package librarytest

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"encoding/json"
	"io"
	"net"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

const swallowedPrefix = "swallow"

// swallowedGrant matches the extended reply A and the grant in JSON, for keys with that prefix.
var swallowedGrant = regexp.MustCompile(`(?s)(?:X\x00.A.{1,11}|"key":")(` + swallowedPrefix + `/[a-z]+)`)

// relayedCluster is a cluster with TLS, which the libraries reach through relays. At first, a connection falls silent
// before a swallowedGrant. stopSwallowing closes such connections.
type relayedCluster struct {
	*testcluster.Cluster
	addrs, urls []string // of the relays
	// revocableFile has the token of a further client, which a test may remove from the nodes.
	revocableFile string

	trust          *tls.Config
	swallowing     context.Context
	stopSwallowing func()
	swallowed      sync.Map // of keys
}

func startRelayedCluster(t *testing.T) *relayedCluster {
	t.Helper()
	c := &relayedCluster{Cluster: testcluster.New(t, testcluster.Options{TLS: true, ProductionTimers: true})}
	c.trust = c.TLSConfig()
	c.swallowing, c.stopSwallowing = context.WithCancel(t.Context())
	revocable := rand.Text()
	c.revocableFile = save(t, t.TempDir(), "token", revocable)

	for _, n := range c.Nodes {
		save(t, n.Dir, "tokens", c.ownTokens()+"revocable "+revocable+"\n")
		// The relay takes the address that the nodes advertise, so a redirect leads to it too.
		direct := testenv.FreeAddr(t)
		n.Set("listen", direct)
		c.addrs = append(c.addrs, c.relay(t, n, n.Addr, direct))
		c.urls = append(c.urls, "https://"+c.relay(t, n, "127.0.0.1:0", n.HTTP))
	}
	c.Start()
	return c
}

// ownTokens is the nodes' file of tokens without the revocable client.
func (c *relayedCluster) ownTokens() string { return testcluster.Client + " " + c.Token() + "\n" }

// clientEnv returns the environment of a library that has the token in this file.
func (c *relayedCluster) clientEnv(tokenFile string) []string {
	return slices.Concat(os.Environ(), c.Env(), []string{"TICKETING_URL=" + strings.Join(c.urls, ","), "TICKETING_TOKEN_FILE=" + tokenFile})
}

// relay forwards connections, and returns its address. It has the node's certificate, so it can read the replies.
func (c *relayedCluster) relay(t *testing.T, n *testcluster.Node, from, to string) string {
	cert, err := tls.LoadX509KeyPair(n.Dir+"/tls/server.pem", n.Dir+"/tls/server-key.pem")
	check(t, err)
	config := &tls.Config{Certificates: []tls.Certificate{cert}}
	return accept(t, from, func(conn net.Conn) { c.forward(tls.Server(conn, config), to) })
}

func (c *relayedCluster) forward(conn net.Conn, to string) {
	defer conn.Close()
	node, err := tls.DialWithDialer(&net.Dialer{Timeout: testenv.Patience}, "tcp", to, c.trust)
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

// holder returns the token that holds a key, or 0. Its request passes no relay.
func (c *relayedCluster) holder(key string) uint64 {
	var answer struct {
		Holders []struct {
			Token uint64 `json:"token,string"`
		}
	}
	body := c.Nodes[0].Post("holders", `{"key": %q}`, key).Body
	if err := json.Unmarshal([]byte(body), &answer); err != nil || len(answer.Holders) == 0 {
		return 0
	}
	return answer.Holders[0].Token
}

// killLeader kills the leader, and returns it when another node leads.
func (c *relayedCluster) killLeader() *testcluster.Node {
	n := c.Leader()
	n.Kill()
	c.Leader()
	return n
}
