//go:build e2e && linux

package recipetest

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testdb"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

const tables = `
CREATE TABLE ticketing_fences (lock_key text PRIMARY KEY, token numeric(20) NOT NULL);
CREATE TABLE ticks (job text, tick bigint, instance text)`

// world is what all recipes share.
type world struct {
	cluster  *testcluster.Cluster
	database string   // its URL
	env      []string // for the programs

	// The ticks of the test. Each is set while all recipes wait in meet.
	disturbed time.Time // has the killed leader, the stop, the frozen holder and the pause
	dark      time.Time // passes without any server
	back      time.Time // the servers start again during it

	mu       sync.Mutex
	chat     []string // the posts of the cluster's webhook
	troubled []string // the jobs that the chat must learn of
}

func newWorld(t *testing.T) *world {
	addr := testdb.PostgreSQL(t)
	w := &world{database: "postgres://postgres@" + addr + "/postgres"}
	w.query(t, tables)

	receiver := httptest.NewServer(http.HandlerFunc(w.receive))
	t.Cleanup(receiver.Close)
	urlFile := secretFile(t, []byte(receiver.URL))
	w.cluster = testcluster.New(t, testcluster.Options{TLS: true})
	for _, n := range w.cluster.Nodes {
		n.Set("webhook.url_file", urlFile)
	}
	w.cluster.Start()

	// The client file replaces the separate settings, also the developer's.
	for _, variable := range w.cluster.Env() {
		name, _, _ := strings.Cut(variable, "=")
		w.env = append(w.env, name+"=")
	}
	w.env = append(w.env, "TICKETING_CLIENT_FILE="+clientFile(t, w.cluster), "TZ=UTC",
		"DATABASE_URL="+w.database, "JDBC_URL=jdbc:postgresql://"+addr+"/postgres?user=postgres")
	return w
}

func clientFile(t *testing.T, c *testcluster.Cluster) string {
	var addresses, urls []string
	for _, n := range c.Nodes {
		addresses, urls = append(addresses, n.Addr), append(urls, n.URL)
	}
	ca, err := os.ReadFile(c.CAFile)
	if err != nil {
		t.Fatal(err)
	}
	fields := map[string]any{"format": 1, "addresses": addresses, "urls": urls, "ca": string(ca), "token": c.Token()}
	content, err := json.Marshal(fields)
	if err != nil {
		t.Fatal(err)
	}
	return secretFile(t, content)
}

func secretFile(t *testing.T, content []byte) string {
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, content, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func (w *world) receive(_ http.ResponseWriter, r *http.Request) {
	post, _ := io.ReadAll(r.Body) // a node may be killed while it posts
	w.mu.Lock()
	defer w.mu.Unlock()
	w.chat = append(w.chat, string(post))
}

func (w *world) expectPost(key string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.troubled = append(w.troubled, key)
}

// awaitPosts waits until the chat has learned of each troubled job. There are more of them than one batch may name, and
// they fail within seconds, so the chat may get a count for some.
func (w *world) awaitPosts(t *testing.T) {
	defer func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		t.Logf("the cluster has posted:\n%s", strings.Join(w.chat, "\n"))
	}()
	testenv.Await(t, "a post that names or counts each job", func() bool {
		w.mu.Lock()
		defer w.mu.Unlock()
		posts := strings.Join(w.chat, "\n")
		isNamed := func(key string) bool { return strings.Contains(posts, key) }
		unnamed := slices.DeleteFunc(slices.Clone(w.troubled), isNamed)
		return len(unnamed) <= omitted(w.chat)
	})
}

// omitted returns the number of events that posts have only counted.
func omitted(posts []string) (events int) {
	byID := map[string]int{} // a new leader may repeat a post
	for _, text := range posts {
		var post struct {
			ID      string
			Omitted int
		}
		err := json.Unmarshal([]byte(text), &post)
		if err == nil { // otherwise its node was killed
			byID[post.ID] = post.Omitted
		}
	}
	for _, n := range byID {
		events += n
	}
	return events
}

func (w *world) query(t *testing.T, sql string) string {
	t.Helper()
	return testenv.Run(t, ".", nil, need.Tool(t, "psql"), "-X", "-A", "-t", "-F", " ", "-c", sql, w.database)
}

// writers returns the instance of each row that a job has written, by the tick in Unix seconds.
func (w *world) writers(t *testing.T, key string) map[int64][]string {
	t.Helper()
	writers := map[int64][]string{}
	for row := range strings.Lines(w.query(t, "SELECT tick, instance FROM ticks WHERE job = '"+key+"'")) {
		var tick int64
		var name string
		if _, err := fmt.Sscan(row, &tick, &name); err != nil {
			t.Fatalf("the table ticks has the row %q: %v", row, err)
		}
		writers[tick] = append(writers[tick], name)
	}
	return writers
}

// operate runs an operator's command, which must succeed.
func (w *world) operate(t *testing.T, args ...string) string {
	t.Helper()
	result := w.cluster.Running()[0].RemoteCommand(args...)
	if result.Code != 0 {
		t.Fatalf("ticketing %v has exited with %d: %s", args, result.Code, result.Output)
	}
	return result.Output
}

// history returns the job's runs and its periods without one, as an operator sees them.
func (w *world) history(t *testing.T, key string) []jobs.Run {
	t.Helper()
	var job struct{ Runs []jobs.Run }
	output := w.operate(t, "jobs", key, "--json")
	if err := json.Unmarshal([]byte(output), &job); err != nil {
		t.Fatalf("%v: %s", err, output)
	}
	return job.Runs
}
