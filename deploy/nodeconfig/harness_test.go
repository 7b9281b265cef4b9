package nodeconfig

import (
	"bytes"
	"crypto/rand"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/config/outbound"
	"github.com/ticketing-io/ticketing/core/config/revision"
	"github.com/ticketing-io/ticketing/deploy"
	"github.com/ticketing-io/ticketing/internal/base/certs"
)

// Tokens that tests add.
const (
	billing = "billing billing-0123456789abcdef\n"
	byHand  = "by-hand by-hand-0123456789abcdef\n"
)

func render() (*deploy.Bundle, error) {
	s := deploy.Spec{
		Name: "locks", Target: deploy.TargetSystemd, Clients: []deploy.Client{{Name: "app"}, {Name: "old"}},
		Admins: []deploy.Admin{{Name: "ops", Role: "admin"}, {Name: "eve", Role: "admin"}},
	}
	for _, id := range []string{"a", "b", "c"} {
		s.Nodes = append(s.Nodes, deploy.Node{ID: id, Hosts: []string{id + ".example"}})
	}
	return deploy.Render(s, deploy.Options{})
}

var ours, foreign = sync.OnceValues(render), sync.OnceValues(render)

// files are those of one node in a bundle.
type files map[string][]byte

func filesOf(t *testing.T, bundle func() (*deploy.Bundle, error), id, dataDir string) files {
	t.Helper()
	b, err := bundle()
	if err != nil {
		t.Fatal(err)
	}
	f := files{}
	for _, file := range b.Files {
		if name, ok := strings.CutPrefix(file.Path, "nodes/"+id+"/"); ok {
			f[name] = file.Data
		}
	}
	f[SettingsFile] = bytes.Replace(f[SettingsFile], []byte("/var/lib/ticketing"), []byte(dataDir), 1)
	return f
}

// edit returns the next revision, in which a text of a file is replaced. An empty old text is the file's start.
func (f files) edit(name, old, text string) files {
	if !bytes.Contains(f[name], []byte(old)) {
		panic(name + " lacks " + old)
	}
	next := maps.Clone(f)
	r, _ := revision.Parse(f[revision.File])
	next[revision.File] = r.Next().Encode()
	next[name] = bytes.Replace(f[name], []byte(old), []byte(text), 1)
	return next
}

func (f files) set(line string) files { return f.edit(SettingsFile, "", line+"\n") }

func (f files) add(name, text string) files {
	return f.edit(name, string(f[name]), string(f[name])+text)
}

func (f files) revoke(client string) files {
	return f.edit(tokensFile, "\n"+client+" ", "\n# ")
}

// with returns the next revision, with some files of another bundle.
func (f files) with(other files, names ...string) files {
	for _, name := range names {
		f = f.edit(name, string(f[name]), string(other[name]))
	}
	return f
}

// machine has an installed node a, and stands in for its server.
type machine struct {
	*Manager
	t         *testing.T
	etc, data string
	first     files // what was installed at first
	operator  []*x509.Certificate
	config    config.Config // in effect
	reloading sync.Mutex    // guards config while a catch-up runs in the background
	logged    bytes.Buffer
	refuse    func(*config.Config) error // makes a start fail
}

func newMachine(t *testing.T) *machine {
	t.Helper()
	t.Parallel()
	m := &machine{t: t, etc: t.TempDir(), data: t.TempDir()}
	m.first = filesOf(t, ours, "a", m.data)
	b, _ := ours()
	m.operator = certs.Authorities(b.File("admins/ops/operator.pem"))
	return m
}

// running returns a machine on which install.sh has run, and the server has started.
func running(t *testing.T) *machine {
	t.Helper()
	m := newMachine(t)
	m.install(m.first)
	m.start()
	return m
}

func (m *machine) write(path string, data []byte) {
	m.t.Helper()
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, data, 0o600)); err != nil {
		m.t.Fatal(err)
	}
}

// mount replaces the files without install.sh, as a render does under Compose.
func (m *machine) mount(f files) {
	for name, data := range f {
		m.write(filepath.Join(m.etc, name), data)
	}
}

// install leaves what install.sh leaves on a machine without edits.
func (m *machine) install(f files) {
	m.mount(f)
	for name, data := range f {
		if isMerged(name) || name == revision.File || serviceFile().MatchString(name) {
			m.write(filepath.Join(m.etc, CopiesDir, name), data)
		}
	}
	stamp := []byte(rand.Text() + "\n" + m.data + "\n")
	m.write(filepath.Join(m.data, twinFile), stamp)
	m.write(filepath.Join(m.etc, revision.StampFile), stamp)
}

// editHere replaces a text in an installed file.
func (m *machine) editHere(name, old, text string) {
	m.t.Helper()
	data, _ := os.ReadFile(filepath.Join(m.etc, name))
	m.write(filepath.Join(m.etc, name), files{name: data}.edit(name, old, text)[name])
}

func (m *machine) discardData() {
	m.t.Helper()
	if err := errors.Join(os.RemoveAll(m.data), os.Mkdir(m.data, 0o700)); err != nil {
		m.t.Fatal(err)
	}
}

func (m *machine) sources() config.Sources {
	return config.Sources{File: filepath.Join(m.etc, SettingsFile)}
}

func (m *machine) tryStart() error {
	m.Manager = NewManager(m.sources(), nil)
	return m.Start(func(l *Loaded) (Server, *slog.Logger, error) {
		if m.refuse != nil {
			if err := m.refuse(&l.Config); err != nil {
				return nil, nil, err
			}
		}
		m.config = l.Config
		m.write(filepath.Join(m.data, "node.json"), nil)
		return fakeServer{m}, slog.New(slog.NewTextHandler(&m.logged, nil)), nil
	})
}

func (m *machine) start() {
	m.t.Helper()
	if err := m.tryStart(); err != nil {
		m.t.Fatal(err)
	}
}

func (m *machine) reload() {
	m.t.Helper()
	if _, err := m.Reload(m.t.Context()); err != nil {
		m.t.Fatal(err)
	}
}

func (m *machine) send(f files, dryRun bool) (apitypes.BundlePlan, error) {
	return m.Apply(m.t.Context(), apitypes.BundleRequest{Files: f, DryRun: dryRun}, m.operator)
}

func (m *machine) apply(f files) apitypes.BundlePlan {
	m.t.Helper()
	plan, err := m.send(f, false)
	if err != nil {
		m.t.Fatal(err)
	}
	return plan
}

// wantClients checks the names of the tokens in effect, and that commands on the node find the same.
func (m *machine) wantClients(want string) {
	m.t.Helper()
	l, err := Load(m.sources())
	if err != nil {
		m.t.Fatal(err)
	}
	for _, cfg := range []config.Config{m.config, l.Config} {
		var names []string
		for _, token := range cfg.ClientTokens {
			names = append(names, token.Name())
		}
		if got := strings.Join(slices.Sorted(slices.Values(names)), " "); got != want {
			m.t.Fatalf("got the clients %q, want %q", got, want)
		}
	}
}

// tree returns all files of the machine.
func (m *machine) tree() map[string]string {
	all := map[string]string{}
	for _, dir := range []string{m.etc, m.data} {
		filepath.WalkDir(dir, func(path string, entry fs.DirEntry, _ error) error {
			if !entry.IsDir() {
				data, _ := os.ReadFile(path)
				all[path] = string(data)
			}
			return nil
		})
	}
	return all
}

type fakeServer struct{ m *machine }

func (s fakeServer) Reload(cfg config.Config, _ *outbound.Network) error {
	s.m.reloading.Lock()
	defer s.m.reloading.Unlock()
	s.m.config = cfg
	return nil
}
func (fakeServer) SetReloadFailed(bool) {}
func (fakeServer) PublishFacts()        {}

func wantText(t *testing.T, got any, wants ...string) {
	t.Helper()
	for _, want := range wants {
		if text := fmt.Sprint(got); !strings.Contains(text, want) {
			t.Errorf("got %s, want %q", text, want)
		}
	}
}
