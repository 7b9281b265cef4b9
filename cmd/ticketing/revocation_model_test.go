package main

import (
	"context"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"sync"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/api"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/bundle/description"
	"github.com/ticketing-io/ticketing/internal/bundle/edit"
	"github.com/ticketing-io/ticketing/internal/bundle/revision"
	"github.com/ticketing-io/ticketing/internal/server/nodeconfig"
)

// modelFiles stands in for a nodeconfig.Manager, which spends most of its time on validating and merging files.
// It accepts any revision that descends from that of its credentials.
type modelFiles struct {
	cluster *managedCluster
	id      string

	mu    sync.Mutex
	state struct {
		Revision    revision.Revision
		Description []byte
		Credentials revision.Credentials
	}
}

func newModelFiles(c *managedCluster, id string) nodeFiles {
	m := &modelFiles{cluster: c, id: id}
	if saved, err := os.ReadFile(m.path()); err == nil {
		clitest.NoErrors(c.t, json.Unmarshal(saved, &m.state))
		return m
	}
	files := map[string][]byte{}
	for _, name := range []string{revision.File, description.File, "tokens", "admin-credentials"} {
		files[name] = []byte(c.read("alice/nodes/" + id + "/" + name))
	}
	clitest.NoErrors(c.t, m.use(files, false))
	return m
}

func (m *modelFiles) path() string { return m.cluster.path("node-" + m.id + ".json") }

func (m *modelFiles) save() error {
	data, _ := json.Marshal(m.state) // strings and numbers can't fail
	return os.WriteFile(m.path(), data, 0o600)
}

// use checks the revision of a node's files. Unless it is a dry run, it puts them into effect.
func (m *modelFiles) use(files map[string][]byte, isDryRun bool) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	sent, _ := revision.Parse(files[revision.File]) // the zero value descends from nothing
	if own := m.state.Credentials.Revision; !own.IsZero() && !sent.Descends(own) {
		return nodeconfig.Rejected("the bundle is outdated")
	}
	if isDryRun {
		return nil
	}
	m.state.Revision, m.state.Description = sent, files[description.File]
	m.state.Credentials = revision.Credentials{
		Revision: sent, Tokens: files["tokens"], Users: files["admin-credentials"],
	}
	return m.save()
}

func (m *modelFiles) Apply(_ context.Context, r api.BundleRequest, _ []*x509.Certificate) (api.BundlePlan, error) {
	return api.BundlePlan{}, m.use(r.Files, r.DryRun)
}

// ApplyFromConsole shares the editor's result between the nodes that have the same description.
func (m *modelFiles) ApplyFromConsole(
	_ context.Context, step edit.Step, render nodeconfig.Render,
) (api.BundlePlan, error) {
	type renderFunc = func() (map[string][]byte, error)
	own, _ := m.Description() // it never fails
	key := fmt.Sprint(tokenHash(string(own)), step == edit.Check)
	once := sync.OnceValues(func() (map[string][]byte, error) { return render(own) })
	shared, _ := m.cluster.renders.LoadOrStore(key, once)
	files, err := shared.(renderFunc)()
	if err != nil {
		return api.BundlePlan{}, nodeconfig.Rejected(err.Error())
	}
	return api.BundlePlan{}, m.use(files, step != edit.Commit)
}

func (m *modelFiles) Status() api.Bundle {
	m.mu.Lock()
	defer m.mu.Unlock()
	own, taken := m.state.Revision, m.state.Credentials.Revision
	status := api.Bundle{Node: m.id, Allowed: true, Revision: &own, Copy: edit.CopyUnknown}
	if taken.ID != own.ID {
		status.Taken, status.TakenRevision = taken.Encode(), taken.Number
	}
	return status
}

func (m *modelFiles) Description() ([]byte, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.state.Description, nil
}

func (m *modelFiles) MarkCopied(int) error { return nil }

func (m *modelFiles) credentials() revision.Credentials {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.state.Credentials
}

func (m *modelFiles) Wants() (revision.Revision, bool) { return m.credentials().Revision, true }

func (m *modelFiles) Offer(after revision.Revision) *revision.Credentials {
	if c := m.credentials(); revision.Follows(c.Revision, after) {
		return &c
	}
	return nil
}

func (m *modelFiles) Take(_ context.Context, _ string, c *revision.Credentials) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.state.Credentials = *c
	return m.save()
}

func (m *modelFiles) accepted() (clientTokens []string, users []access.Credential) {
	c := m.credentials()
	for line := range strings.Lines(string(c.Tokens)) {
		if fields := strings.Fields(line); len(fields) == 2 && fields[0] != "#" {
			clientTokens = append(clientTokens, fields[1])
		}
	}
	users, err := access.Parse(c.Users)
	clitest.NoErrors(m.cluster.t, err)
	return clientTokens, users
}
