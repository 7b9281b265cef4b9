//go:build e2e

package deploycmd

import (
	"bytes"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/admin/api/edit"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/deploy"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// editedCluster is a cluster on loopback whose console may change it. Its methods take several nodes as one string, such as "abc".
type editedCluster struct {
	t      *testing.T
	bundle string
	token  string // of the admin ops
	raft   string // the cluster address of node a
	web    *http.Client
	nodes  map[rune]*clitest.Server
}

func startEditedCluster(t *testing.T) *editedCluster {
	c := &editedCluster{t: t, bundle: t.TempDir(), nodes: map[rune]*clitest.Server{}}
	s := deploy.Spec{
		Name: "locks", HTTP: true, ConsoleChanges: true,
		Clients: []deploy.Client{{Name: "app"}, {Name: "old"}}, Admins: []deploy.Admin{{Name: "ops", Role: "admin"}},
	}
	for _, id := range "abc" {
		s.Nodes = append(s.Nodes, deploy.Node{
			ID: string(id), Hosts: []string{"127.0.0.1"}, DataDir: "data",
			ClientPort: testenv.FreePort(t), RaftPort: testenv.FreePort(t), AdminPort: testenv.FreePort(t), HTTPPort: testenv.FreePort(t),
		})
	}
	c.raft = fmt.Sprint("127.0.0.1:", s.Nodes[0].RaftPort)
	b, err := deploy.Render(s, deploy.Options{})
	clitest.NoErrors(t, err)
	installed := t.TempDir()
	clitest.NoErrors(t, b.Write(c.bundle), b.Write(installed))
	for i, id := range "abc" {
		n, dir := clitest.NewServer(t), filepath.Join(installed, "nodes", string(id))
		n.ID, n.Config, n.DataDir, n.Flags = string(id), dir+"/ticketing.toml", dir+"/data", nil
		n.URL, n.AdminURL = fmt.Sprint("https://127.0.0.1:", s.Nodes[i].HTTPPort), fmt.Sprint("https://127.0.0.1:", s.Nodes[i].AdminPort)
		c.nodes[id] = n
	}

	trusted := x509.NewCertPool()
	trusted.AppendCertsFromPEM(b.File("admins/ops/ca.pem"))
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: trusted}, DisableKeepAlives: true}
	c.web, c.token = &http.Client{Timeout: testenv.Patience, Transport: transport}, string(b.File("admins/ops/admin-token"))
	c.start("abc")
	c.awaitLeader()
	return c
}

func (c *editedCluster) start(ids string) {
	for _, id := range ids {
		c.nodes[id].Start()
	}
	for _, id := range ids {
		c.nodes[id].AwaitLog("using a revision")
	}
}

func (c *editedCluster) kill(ids string) {
	for _, id := range ids {
		c.nodes[id].Kill()
	}
}

func (c *editedCluster) awaitLeader() {
	for id := range c.nodes {
		testenv.AwaitNoError(c.t, testenv.Patience, func() error { return c.ask(id, "/keys", nil, new(any)) })
	}
}

// send posts a body, or sends a GET for nil. Any answer other than 200 becomes the error.
func (c *editedCluster) send(url, token string, body any) ([]byte, error) {
	method, data := http.MethodGet, []byte(nil)
	if body != nil {
		method = http.MethodPost
		data, _ = json.Marshal(body)
	}
	request, _ := http.NewRequest(method, url, bytes.NewReader(data))
	request.Header.Set("Authorization", "Bearer "+strings.TrimSpace(token))
	request.Header.Set("Content-Type", "application/json")
	response, err := c.web.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	data, err = io.ReadAll(response.Body)
	if response.StatusCode != http.StatusOK {
		return nil, errors.New(string(data))
	}
	return data, err
}

// ask sends a request to a node's console as ops.
func (c *editedCluster) ask(id rune, path string, body, into any) error {
	data, err := c.send(c.nodes[id].AdminURL+"/api/v1"+path, c.token, body)
	if err != nil {
		return err
	}
	return json.Unmarshal(data, into)
}

var onlyReason = map[string]any{"reason": "a test"}

// preview returns the function that confirms a change.
func (c *editedCluster) preview(id rune, change edit.Change) (confirm func() (edit.Result, error)) {
	c.t.Helper()
	var p edit.Preview
	clitest.NoErrors(c.t, c.ask(id, "/settings/preview", map[string]any{"change": change}, &p))
	return func() (r edit.Result, err error) {
		err = c.ask(id, "/actions/change-settings", map[string]any{"change": change, "base": p.Base, "reason": "a test"}, &r)
		return r, err
	}
}

// change makes a change, and returns the new client token or admin token, if any.
func (c *editedCluster) change(id rune, change edit.Change) (token string) {
	c.t.Helper()
	r, err := c.preview(id, change)()
	if err != nil || r.Problem != nil {
		c.t.Fatal(err, r.Problem)
	}
	switch change.Kind {
	case edit.AddUser:
		return r.Secret.Text
	case edit.AddClient, edit.RotateToken:
		var file struct{ Token string }
		clitest.NoErrors(c.t, json.Unmarshal([]byte(r.Secret.Text), &file))
		return file.Token
	}
	return ""
}

func (c *editedCluster) finish(id rune) {
	c.t.Helper()
	clitest.NoErrors(c.t, c.ask(id, "/actions/finish-settings", onlyReason, new(any)))
}

// awaitStatus waits until a node's status, as %+v formats it, contains a text.
func (c *editedCluster) awaitStatus(id rune, want string) (status edit.Status) {
	c.t.Helper()
	testenv.AwaitNoError(c.t, testenv.Patience, func() error {
		status = edit.Status{}
		err := c.ask(id, "/settings/changes", nil, &status)
		if got := fmt.Sprintf("%+v %+v %v", status, status.Problem, err); err != nil || !strings.Contains(got, want) {
			return fmt.Errorf("node %c: got %s, want %s", id, got, want)
		}
		return nil
	})
	return status
}

// awaitToken waits until each node grants a lock for a client token, or else rejects the token.
func (c *editedCluster) awaitToken(ids, token string, valid bool) {
	c.t.Helper()
	for _, id := range ids {
		testenv.AwaitNoError(c.t, testenv.Patience, func() error {
			_, err := c.send(c.nodes[id].URL+"/v1/acquire", token, map[string]any{"key": rand.Text()})
			switch {
			case valid:
				return err
			case strings.Contains(fmt.Sprint(err), "unauthorized"):
				return nil
			}
			return fmt.Errorf("node %c doesn't reject the token: %v", id, err)
		})
	}
}

// run runs a command line in which DIR stands for the bundle, and checks its output.
func (c *editedCluster) run(line string, parts ...string) {
	c.t.Helper()
	wantParts(c.t, clitest.Run(c.t, nil, strings.Fields(strings.ReplaceAll(line, "DIR", c.bundle))...).String(), parts...)
}

// stored returns a file in a node's data directory, or the names in a directory there. Of state.json, it returns only
// the received files, because taking credentials from another node changes the rest.
func (c *editedCluster) stored(id rune, name string) string {
	path := filepath.Join(c.nodes[id].DataDir, name)
	data, _ := os.ReadFile(path)
	var record struct{ Files json.RawMessage }
	if json.Unmarshal(data, &record) == nil {
		data = record.Files
	}
	names, _ := filepath.Glob(path + "/*")
	return fmt.Sprint(string(data), names)
}
