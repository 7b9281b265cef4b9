package main

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/deploy"
	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// podman runs containers. It consists of the arguments for all calls.
type podman []string

// newPodman returns a podman whose storage is separate from that of the machine's user.
func newPodman(t *testing.T) podman {
	t.Helper()
	for _, name := range []string{"podman", "runc", "gcc"} {
		need.Tool(t, name)
	}
	if os.Getuid() != 0 {
		t.Skip("only root can run containers here")
	}
	dir, err := os.MkdirTemp("", "image") // podman needs a short path
	if err != nil {
		t.Fatal(err)
	}
	p := podman{"--root", dir + "/storage", "--runroot", dir + "/run", "--runtime", "runc", "--cgroup-manager", "cgroupfs"}
	t.Cleanup(func() {
		p.run(t, "rm", "--all", "--force", "--volumes", "--time", "0")
		if err := os.RemoveAll(dir); err != nil {
			t.Error(err)
		}
	})
	return p
}

// try runs podman and returns its output.
func (p podman) try(args ...string) (string, error) {
	out, err := exec.Command("podman", slices.Concat(p, args)...).CombinedOutput()
	return strings.TrimSpace(string(out)), err
}

// run fails the test if podman fails.
func (p podman) run(t *testing.T, args ...string) string {
	t.Helper()
	out, err := p.try(args...)
	if err != nil {
		t.Errorf("podman %s: %v\n%s", strings.Join(args, " "), err, out)
	}
	return out
}

// container returns the arguments that run a container as the generated Compose file does: with a read-only root
// and without any rights.
func container(args ...string) []string {
	return append([]string{
		"run", "--read-only", "--read-only-tmpfs=false", "--cap-drop", "all", "--security-opt", "no-new-privileges",
		"--ulimit", "nofile=4096:4096", "--ulimit", "nproc=4096:4096", // the defaults need more rights than some machines give
	}, args...)
}

// awaitHealth runs the image's health check until it succeeds.
func (p podman) awaitHealth(t *testing.T, r *release, name string) {
	t.Helper()
	check := r.containerConfig().Healthcheck.Test[1:]
	testenv.AwaitNoError(t, testenv.Patience, func() error {
		out, err := p.try(append([]string{"exec", name}, check...)...)
		if err != nil {
			return fmt.Errorf("the health check fails: %s\n%s", out, p.run(t, "logs", name))
		}
		return nil
	})
}

// stop stops a container, and checks that its server shuts down cleanly.
func (p podman) stop(t *testing.T, name string) {
	t.Helper()
	p.run(t, "stop", "--time", "30", name)
	code := p.run(t, "inspect", "--format", "{{.State.ExitCode}}", name)
	if code != "0" {
		t.Errorf("exit code %s\n%s", code, p.run(t, "logs", name))
	}
}

func TestContainers(t *testing.T) {
	p := newPodman(t)
	r := imageRelease(t, func(path string) error {
		// These flags use what "go test" has compiled before. With those of a release, it would take a minute.
		return run(source, nil, "go", "build", "-ldflags=-s -w -linkmode=external -extldflags=-static", "-o", path, "./cmd/ticketing")
	})
	p.run(t, "load", "--input", r.file("-image.tar"))
	image := deploy.ReleasedImage + ":" + r.version

	// A single server needs only a client token. It keeps its locks in its volume.
	t.Run("server", func(t *testing.T) {
		if out, err := p.try(container(image)...); err == nil || !strings.Contains(out, "client_tokens") {
			t.Errorf("without a client token: %v\n%s", err, out)
		}
		const token = "a-token-for-this-test"
		args := append(documentedOptions(t), "--detach", "--name", "server", "--env", "TICKETING_CLIENT_TOKENS="+token, image)
		p.run(t, container(args...)...)
		p.awaitHealth(t, r, "server")
		acquire := exec.Command(r.program(runtime.GOARCH), "acquire", "k", "--lease", "250s")
		acquire.Env = []string{"TICKETING_TOKEN=" + token, "TICKETING_ADDR=" + p.run(t, "port", "server", "5225")}
		fence, err := acquire.Output()
		if err != nil {
			t.Fatalf("acquire a lock from outside: %v", err)
		}
		for bearer, want := range map[string]int{token: http.StatusOK, "another-token": http.StatusUnauthorized} {
			if got := acquireOverHTTP(t, p.run(t, "port", "server", "5227"), bearer); got != want {
				t.Errorf("HTTP with %s: got %d, want %d", bearer, got, want)
			}
		}
		p.stop(t, "server")
		p.run(t, "rm", "--volumes", "server")
		p.run(t, container(args...)...)
		p.awaitHealth(t, r, "server")
		testenv.Await(t, "the new container to have the lock of the one that it replaces", func() bool {
			out, _ := p.try("exec", "server", "ticketing", "locks", "list")
			return strings.Contains(out, strings.TrimSpace(string(fence)))
		})
	})

	// The container that replaces one of these would grant its locks again.
	t.Run("no named volume", func(t *testing.T) {
		for want, args := range map[string][]string{
			"no volume is mounted at the data directory " + dataDir: {"--read-only=false", image},
			"-v locks:" + dataDir: {image, "serve"},
			"-v locks:/data":      {"--volume", "other:" + dataDir, image, "serve", "--data-dir", "/data"},
			"anonymous volume":    {"--volume", dataDir, image},
			"tmpfs":               {"--tmpfs", dataDir, image},
		} {
			options := []string{"--rm", "--network", "none", "--timeout", "60", "--env", "TICKETING_CLIENT_TOKENS=a-token-for-this-test"}
			out, err := p.try(container(append(options, args...)...)...)
			if err == nil || !strings.Contains(out, want) || !strings.Contains(out, "--in-memory") {
				t.Errorf("%v: want an error with %q, got %v\n%s", args, want, err, out)
			}
		}
		p.run(t, container("--rm", "--network", "none", image, "version")...)
	})

	t.Run("in memory", func(t *testing.T) {
		args := []string{"--detach", "--name", "memory", "--env", "TICKETING_CLIENT_TOKENS=a-token-for-this-test", image}
		p.run(t, container(slices.Concat(args, r.containerConfig().Cmd, []string{"--in-memory"})...)...)
		p.awaitHealth(t, r, "memory")
	})

	// The pod of backup-reader.yaml has no configuration and nothing to write to.
	t.Run("backup reader", func(t *testing.T) {
		p.run(t, container("--detach", "--name", "reader", "--env", "TICKETING_IN_MEMORY=true", image, "serve")...)
		p.awaitHealth(t, r, "reader")
	})

	// A node of a generated bundle for Compose is alive while it waits for the other one. Only the owner of the
	// bundle can read its keys, so the container runs as this user.
	t.Run("compose", func(t *testing.T) {
		s := deploy.Spec{
			Name: "orders", Target: deploy.TargetCompose, Nodes: []deploy.Node{{ID: "a", Hosts: []string{"a"}}, {ID: "b", Hosts: []string{"b"}}, {ID: "c", Hosts: []string{"c"}}},
			Clients: []deploy.Client{{Name: "web"}}, Admins: []deploy.Admin{{Name: "alice", Role: "admin"}},
		}
		for i := range s.Nodes {
			n := &s.Nodes[i]
			n.Listen = "127.0.0.1"
			n.ClientPort, n.RaftPort, n.AdminPort = testenv.FreePort(t), testenv.FreePort(t), testenv.FreePort(t)
		}
		bundle, err := deploy.Render(s, deploy.Options{Version: r.version})
		if err != nil {
			t.Fatal(err)
		}
		dir := filepath.Join(t.TempDir(), "orders")
		data := filepath.Join(dir, "data/a")
		if err := errors.Join(bundle.Write(dir), os.MkdirAll(data, 0o700)); err != nil {
			t.Fatal(err)
		}
		const owner = "1000:1000"
		if out, err := exec.Command("chown", "-R", owner, dir).CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		if !strings.Contains(string(bundle.File("compose.yaml")), image) {
			t.Errorf("compose.yaml doesn't use %s", image)
		}
		args := []string{"--detach", "--name", "a", "--user", owner}
		args = append(args, "--volume", dir+"/nodes/a:/etc/ticketing:ro", "--volume", data+":"+dataDir)
		portsOfA := regexp.MustCompile(`ports: \["(.*)"\]`).FindStringSubmatch(string(bundle.File("compose.yaml")))
		if portsOfA == nil {
			t.Fatal("compose.yaml publishes no port")
		}
		for entry := range strings.SplitSeq(portsOfA[1], `", "`) {
			args = append(args, "--publish", entry)
		}
		p.run(t, container(append(args, image)...)...)
		// The node would exit when the test deletes its data directory, and "podman rm" fails on a container that is just exiting.
		defer p.stop(t, "a")
		p.awaitHealth(t, r, "a")
		p.run(t, "exec", "a", "ticketing", "reload")
		if out, err := p.try("exec", "a", "ticketing", "status"); err == nil || !strings.Contains(out, "UNAVAILABLE") {
			t.Errorf("status of a node without the others: %v\n%s", err, out)
		}
		wantConsole(t, bundle)
	})
}

// documentedOptions returns the settings, the volume and the ports of the manual's "docker run", on free local ports.
func documentedOptions(t *testing.T) (args []string) {
	t.Helper()
	page, err := os.ReadFile("../../docs/start/install.md")
	if err != nil {
		t.Fatal(err)
	}
	if inherited := regexp.MustCompile(` -e \w+\s`).Find(page); inherited != nil {
		t.Errorf("sudo drops the value of %q, and an insecure server starts without it", inherited)
	}
	for _, setting := range regexp.MustCompile(` -e (\w+=\S+)`).FindAllStringSubmatch(string(page), -1) {
		args = append(args, "--env", setting[1])
	}
	for _, volume := range regexp.MustCompile(` -v (\w+:/\S+) --`).FindAllStringSubmatch(string(page), -1) {
		args = append(args, "--volume", volume[1])
	}
	for _, port := range regexp.MustCompile(` -p \S+:(\d+)`).FindAllStringSubmatch(string(page), -1) {
		args = append(args, "--publish", "127.0.0.1::"+port[1])
	}
	return args
}

// acquireOverHTTP returns the status of a request for a lock.
func acquireOverHTTP(t *testing.T, address, token string) int {
	t.Helper()
	body := strings.NewReader(`{"key": "over-http"}`)
	request, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "http://"+address+"/v1/acquire", body)
	if err != nil {
		t.Fatal(err)
	}
	request.Close = true
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("Authorization", "Bearer "+token)
	client := http.Client{Timeout: testenv.Patience}
	answer, err := client.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	return answer.StatusCode
}

// wantConsole checks that the console answers its user at the URL in the bundle's README.
func wantConsole(t *testing.T, b *deploy.Bundle) {
	t.Helper()
	trusted := x509.NewCertPool()
	trusted.AppendCertsFromPEM(b.File("admins/alice/ca.pem"))
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: trusted}}
	defer transport.CloseIdleConnections()
	browser := http.Client{Transport: transport, Timeout: testenv.Patience}

	url := regexp.MustCompile(`Open (https://localhost:\d+/) and sign in`).FindSubmatch(b.File("README.md"))
	if url == nil {
		t.Fatal("the README names no console on localhost")
	}
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, string(url[1])+"api/v1/session", nil)
	if err != nil {
		t.Fatal(err)
	}
	request.Header.Set("Authorization", "Bearer "+strings.TrimSpace(string(b.File("admins/alice/admin-token"))))
	answer, err := browser.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		t.Errorf("the console answers with %s", answer.Status)
	}
}
