//go:build e2e

package released_test

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"
)

// timeout limits each command and each wait. Only failing tests reach it.
const timeout = 90 * time.Second

var (
	current string // the program of the working tree
	home    string // the home directory of all processes
)

func TestMain(m *testing.M) {
	var err error
	if home, err = os.MkdirTemp("", "released"); err != nil {
		panic(err)
	}
	defer os.RemoveAll(home)
	current = filepath.Join(home, "current")
	if out, err := exec.Command("go", "build", "-o", current, "../../../cmd/ticketing").CombinedOutput(); err != nil {
		panic(fmt.Sprintf("%v\n%s", err, out))
	}
	m.Run()
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func await(t *testing.T, what string, done func() bool) {
	t.Helper()
	for end := time.Now().Add(timeout); !done(); time.Sleep(50 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("timeout while waiting for %s", what)
		}
	}
}

func command(ctx context.Context, program string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + home, "XDG_RUNTIME_DIR=" + home}
	return cmd
}

// try runs a command and returns its standard output. The error includes its standard error.
func try(t *testing.T, program string, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	var stderr bytes.Buffer
	cmd := command(ctx, program, args...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		err = fmt.Errorf("%s %v: %w\n%s%s", program, args, err, out, &stderr)
	}
	return strings.TrimSpace(string(out)), err
}

func must(t *testing.T, program string, args ...string) string {
	t.Helper()
	out, err := try(t, program, args...)
	check(t, err)
	return out
}

// process runs in the background, at most until the test ends.
type process struct {
	*exec.Cmd
	log    string
	exited atomic.Bool
}

func background(t *testing.T, program string, args ...string) *process {
	t.Helper()
	p := &process{Cmd: command(t.Context(), program, args...), log: filepath.Join(t.TempDir(), "log")}
	log, err := os.Create(p.log)
	check(t, err)
	defer log.Close()
	p.Stdout, p.Stderr = log, log
	check(t, p.Start())
	go func() { p.Wait(); p.exited.Store(true) }()
	t.Cleanup(func() {
		if p.exitCode(t); t.Failed() {
			t.Logf("%v:\n%s", p.Args, p.output())
		}
	})
	return p
}

func (p *process) output() string {
	text, _ := os.ReadFile(p.log)
	return string(text)
}

func (p *process) exitCode(t *testing.T) int {
	t.Helper()
	await(t, "the exit of a process", p.exited.Load)
	return p.ProcessState.ExitCode()
}

func (p *process) stop(t *testing.T, signal syscall.Signal) {
	t.Helper()
	check(t, p.Process.Signal(signal))
	p.exitCode(t)
}

// server is a single server or a node, whose program can change.
type server struct {
	*process
	client, raft, admin string
	config              string
}

var hosts atomic.Int32

// newServer gives each server its own loopback address, so that its ports stay free while it restarts.
func newServer(t *testing.T) *server {
	pid, n := os.Getpid(), hosts.Add(1)%254+1
	host := fmt.Sprintf("127.%d.%d.%d", 100+pid>>8%100, pid%256, n)
	admin := fmt.Sprint(host, ":", 7280+n) // the port also names the local socket
	return &server{client: host + ":7225", raft: host + ":7226", admin: admin, config: filepath.Join(t.TempDir(), "ticketing.toml")}
}

func (s *server) configure(t *testing.T, format string, args ...any) {
	text := fmt.Sprintf("listen = %q\nadmin.listen = %q\n", s.client, s.admin) + fmt.Sprintf(format, args...)
	check(t, os.WriteFile(s.config, []byte(text), 0o600))
}

func (s *server) start(t *testing.T, program string) {
	t.Helper()
	s.process = background(t, program, "serve", "--config", s.config)
}

func (s *server) ready() bool {
	res, err := (&http.Client{Timeout: timeout}).Get("http://" + s.admin + "/readyz")
	if err != nil {
		return false
	}
	res.Body.Close()
	return res.StatusCode == http.StatusOK
}

// servers are the nodes of a cluster, or one single server.
type servers []*server

func newSingle(t *testing.T, dataDir string) servers {
	s := newServer(t)
	s.configure(t, "data_dir = %q\n", dataDir)
	return servers{s}
}

// newCluster returns three nodes that make snapshots often. dataDir is that of the first.
func newCluster(t *testing.T, dataDir string) servers {
	all := servers{newServer(t), newServer(t), newServer(t)}
	var members string
	for i, s := range all {
		members += fmt.Sprintf("{id = 'n%d', raft = %q, client = %q},", i, s.raft, s.client)
	}
	for i, dir := range []string{dataDir, t.TempDir(), t.TempDir()} {
		all[i].configure(t, "[cluster]\nnode_id = 'n%d'\ndata_dir = %q\nlisten = %q\nmembers = [%s]\nsnapshot_interval = '1s'\nsnapshot_threshold = 64\n",
			i, dir, all[i].raft, members)
	}
	return all
}

func (all servers) start(t *testing.T, program string) {
	t.Helper()
	for _, s := range all {
		s.start(t, program)
	}
	all.awaitReady(t)
}

func (all servers) awaitReady(t *testing.T) {
	t.Helper()
	for _, s := range all {
		await(t, s.client+" to be ready", func() bool {
			if s.exited.Load() {
				t.Fatalf("%s has exited", s.client)
			}
			return s.ready()
		})
	}
}

// args returns the arguments for a client command.
func (all servers) args(name string, more ...string) []string {
	args := []string{name}
	for _, s := range all {
		args = append(args, "--addr", s.client)
	}
	return append(args, more...)
}

// awaitAdmin repeats an admin command until it prints a text. A busy machine may cause an election at any time.
func (all servers) awaitAdmin(t *testing.T, want string, args ...string) (out string) {
	t.Helper()
	defer func() {
		if t.Failed() {
			t.Logf("%v: %s", args, out)
		}
	}()
	await(t, strconv.Quote(want), func() bool {
		var err error
		if out, err = try(t, current, append(args, "--config", all[0].config)...); err != nil {
			out = err.Error()
		}
		return strings.Contains(out, want)
	})
	return out
}

type grant struct{ key, token string }

// acquire acquires a new key with the longest lease. Each attempt has its own, because a failed one may hold it.
func (all servers) acquire(t *testing.T, program string) (g grant) {
	t.Helper()
	await(t, "a grant", func() bool {
		var err error
		g.key = fmt.Sprint("key-", time.Now().UnixNano())
		if g.token, err = try(t, program, all.args("acquire", g.key, "--lease", "250s")...); err != nil {
			t.Log(err)
		}
		return err == nil
	})
	return g
}

// release fails unless the grant is still current.
func (all servers) release(t *testing.T, program string, g grant) {
	t.Helper()
	must(t, program, all.args("release", g.key, g.token)...)
}
