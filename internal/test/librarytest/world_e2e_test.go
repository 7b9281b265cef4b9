//go:build e2e && unix

package librarytest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/clientlib/clientfile"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// world has the servers that all cases share.
type world struct {
	root      *testing.T
	cluster   *testcluster.Cluster
	server    *testcluster.Node
	web       *http.Client
	env       []string // of the drivers
	schedule  string   // its tick was a minute ago, and the next is tomorrow
	variables *strings.Replacer

	preparing      sync.WaitGroup
	databasePlaces chan struct{}
	serializing    sync.Mutex // held by a case with serializable transactions
	spreading      sync.Mutex // one "burst spread" is enough to keep the processors busy

	openingDatabase     sync.Mutex
	postgreSQL, mariaDB string // their addresses, once they run
}

// worldOf returns a world around a running server, without variables or an environment for the drivers.
func worldOf(t *testing.T, c *testcluster.Cluster) *world {
	w := &world{root: t, cluster: c, server: c.Nodes[0], databasePlaces: make(chan struct{}, databaseCasesAtOnce)}
	w.web = &http.Client{Timeout: testenv.Patience, Transport: &http.Transport{MaxIdleConnsPerHost: 32, TLSClientConfig: c.TLSConfig()}}
	t.Cleanup(w.web.CloseIdleConnections)
	w.variables = strings.NewReplacer()
	return w
}

func newWorld(t *testing.T) *world {
	c := testcluster.Start(t, testcluster.Options{Single: true})
	w := worldOf(t, c)
	for _, variable := range os.Environ() {
		if !strings.HasPrefix(variable, "TICKETING_") {
			w.env = append(w.env, variable)
		}
	}
	w.env = append(w.env, clientfile.Env+"="+w.clientFile(t, w.server.Addr, w.server.HTTP, c.Token()))
	w.env = append(w.env, "OTEL_SERVICE_NAME=order service")

	tick := time.Now().UTC().Add(-time.Minute).Truncate(time.Minute)
	w.schedule = fmt.Sprintf("%d %d * * *", tick.Minute(), tick.Hour())
	inMemory, closed := serve(t), testenv.FreeAddr(t)
	w.variables = strings.NewReplacer(
		"$daily", strings.ReplaceAll(w.schedule, " ", "_"),
		"$tick", fmt.Sprint(tick.Unix()),
		"$yesterday", fmt.Sprint(tick.AddDate(0, 0, -1).Unix()),
		"$long-key", strings.Repeat("k", 129),
		"$wrong-token", w.clientFile(t, w.server.Addr, w.server.HTTP, "a-token-that-the-server-does-not-know"),
		"$no-server", w.clientFile(t, closed, closed, c.Token()),
		"$in-memory", w.clientFile(t, inMemory.Addr, inMemory.HTTP, token),
	)
	return w
}

// newDisklessWorld returns a world whose server has no disk, which would set the pace of many calls.
func newDisklessWorld(t *testing.T, options testcluster.Options) *world {
	c := testcluster.New(t, options)
	c.Nodes[0].Set("data_dir", nil)
	c.Nodes[0].Set("in_memory", true)
	c.Start()
	w := worldOf(t, c)
	w.env = append(os.Environ(), c.Env()...)
	return w
}

// clientFile writes a client file that lasts as long as the drivers, and returns its path.
func (w *world) clientFile(t *testing.T, addr, httpAddr, token string) string {
	content := clientfile.File{Addresses: []string{addr}, URLs: []string{"http://" + httpAddr}, Token: token}
	return save(t, w.root.TempDir(), clientfile.Name, string(content.Encode()))
}

// lasting is a subtest whose servers last until the end of the root test.
type lasting struct {
	testing.TB
	root *testing.T
}

func (l lasting) Cleanup(f func()) { l.root.Cleanup(f) }

// object is the body of a request.
type object = map[string]any

// reply has the fields that the steps read from the HTTP API and from the admin API.
type reply struct {
	status int
	body   string

	Code, Token string
	Error       struct{ Code string } // of the admin API
	Holders     []struct{ Token, Name string }
	Queue       []struct{ ID string }
	QueueTotal  int                      `json:"queue_total"`
	LastRun     struct{ Outcome string } `json:"last_run"`
}

// result returns "ok", or the reply.
func (r reply) result() string {
	if r.status == http.StatusOK {
		return "ok"
	}
	return fmt.Sprint("error ", r.status, " ", strings.TrimSpace(r.body))
}

func (p *play) askAsClient(operation string, body object) reply {
	return p.ask(p.server.URL+"/v1/"+operation, p.cluster.Token(), body)
}

func (p *play) askAsOperator(path string, body object) reply {
	return p.ask(p.server.AdminURL+"/api/v1/"+path, p.cluster.AdminToken(), body)
}

// ask sends a POST, or a GET if it has no body.
func (p *play) ask(url, token string, body object) reply {
	method, content := http.MethodGet, []byte(nil)
	if body != nil {
		encoded, err := json.Marshal(body)
		check(p.t, err)
		method, content = http.MethodPost, encoded
	}
	request, err := http.NewRequest(method, url, bytes.NewReader(content))
	check(p.t, err)
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("Authorization", "Bearer "+token)

	response, err := p.web.Do(request)
	check(p.t, err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	check(p.t, err)
	r := reply{status: response.StatusCode, body: string(text)}
	check(p.t, json.Unmarshal(text, &r))
	return r
}
