//go:build e2e && unix

package librarytest

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/deploy"
	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// startExampleCluster starts a node that requires TLS and client certificates, and returns the directory of its client.
func startExampleCluster(t *testing.T) string {
	t.Helper()
	node := deploy.Node{ID: "a", Hosts: []string{"127.0.0.1"}, DataDir: "data"}
	for _, port := range []*int{&node.ClientPort, &node.RaftPort, &node.AdminPort, &node.HTTPPort} {
		*port = testenv.FreePort(t)
	}
	s := deploy.Spec{
		Name: "shop", HTTP: true, ClientTLS: deploy.ClientTLS{ClientCertificates: true},
		Nodes: []deploy.Node{node}, Clients: []deploy.Client{{Name: "web"}}, Admins: []deploy.Admin{{Name: "alice", Role: "admin"}},
	}
	b, err := deploy.Render(s, deploy.Options{})
	if err != nil {
		t.Fatal(err)
	}
	dir := filepath.Join(t.TempDir(), "shop")
	if err := b.Write(dir); err != nil {
		t.Fatal(err)
	}

	server := testcluster.NewServer(t, testenv.Program(t))
	server.ID, server.Config, server.Flags = node.ID, filepath.Join(dir, "nodes", node.ID, "ticketing.toml"), nil
	server.Start()
	client := filepath.Join(dir, "clients", "web")
	testenv.Run(t, client, []string{"TICKETING=" + testenv.Program(t)}, "./acquire.sh", "first", "--", "true") // waits for the election
	return client
}

func TestTheExamplesOfABundleAcquireALock(t *testing.T) {
	t.Parallel()
	dir, root := startExampleCluster(t), testenv.Root(t)
	examples := map[string]func(t *testing.T) string{
		"Go": func(t *testing.T) string {
			return testenv.Run(t, root, nil, "go", "run", filepath.Join(dir, "acquire.go"), dir)
		},
		"Rust": func(t *testing.T) string {
			program := filepath.Join(t.TempDir(), "acquire")
			testenv.Rustc(t, "-o", program, filepath.Join(dir, "acquire.rs"))
			return testenv.Run(t, dir, nil, program)
		},
		"Python": func(t *testing.T) string {
			library := "PYTHONPATH=" + filepath.Join(root, "clients/python/src")
			return testenv.Run(t, dir, []string{library}, need.Tool(t, "python3"), "-B", "acquire.py")
		},
		"Java": func(t *testing.T) string {
			target := testenv.JavaLibrary(t, root)
			return testenv.Run(t, dir, nil, need.Tool(t, "java"), "-cp", target+"/classes:"+target+"/lib/*", "Acquire.java")
		},
		"Node": func(t *testing.T) string {
			testenv.Run(t, dir, nil, "mkdir", "node_modules")
			testenv.Run(t, dir, nil, "ln", "-s", testenv.NodeLibrary(t), "node_modules/ticketing-locks")
			return testenv.Run(t, dir, nil, need.Tool(t, "node"), "acquire.mjs")
		},
	}
	for language, run := range examples {
		if !testenv.WantsLanguage(t, strings.ToLower(language)) {
			continue
		}
		t.Run(language, func(t *testing.T) {
			if out := run(t); !regexp.MustCompile(`fencing token \d{16}`).MatchString(out) {
				t.Errorf("got %q, want a fencing token", out)
			}
		})
	}
}
