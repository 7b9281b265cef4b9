//go:build unix

package fencetest

import (
	"bytes"
	"context"
	"database/sql"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
	"time"

	_ "github.com/go-sql-driver/mysql"
	_ "github.com/jackc/pgx/v5/stdlib"
	_ "github.com/lib/pq"

	"github.com/ticketing-io/ticketing/internal/test/need"
)

// startTimeout limits the start of a database server. It is long for busy machines.
const startTimeout = 2 * time.Minute

// program returns the first file that matches one of the patterns. If there is none, it skips the
// test, or fails it in CI.
func program(t *testing.T, debian string, patterns ...string) string {
	t.Helper()
	for _, pattern := range patterns {
		if files, _ := filepath.Glob(pattern); len(files) > 0 {
			return files[len(files)-1]
		}
		if file, err := exec.LookPath(pattern); err == nil {
			return file
		}
	}
	need.Missing(t, "%s (Debian's package %s)", patterns[0], debian)
	return ""
}

// server is a database server with its data and its socket in a temporary directory.
type server struct {
	dir  string
	user *syscall.SysProcAttr
}

// newServer creates the directory. PostgreSQL refuses to run as root, so a test that runs as root
// starts the server as nobody. The directory is not from t.TempDir, because socket paths are
// limited to 107 bytes.
func newServer(t *testing.T) *server {
	t.Helper()
	dir, err := os.MkdirTemp("", "fence")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	s := &server{dir: dir}
	if os.Geteuid() == 0 {
		nobody, err := user.Lookup("nobody")
		if err != nil {
			t.Fatal(err)
		}
		uid, _ := strconv.Atoi(nobody.Uid)
		gid, _ := strconv.Atoi(nobody.Gid)
		if err := os.Chown(dir, uid, gid); err != nil {
			t.Fatal(err)
		}
		s.user = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}}
	}
	return s
}

func (s *server) command(ctx context.Context, name string, args ...string) (*exec.Cmd, *bytes.Buffer) {
	cmd := exec.CommandContext(ctx, name, args...)
	log := new(bytes.Buffer)
	cmd.Dir, cmd.SysProcAttr, cmd.Stdout, cmd.Stderr = s.dir, s.user, log, log
	return cmd, log
}

// install runs the command that initializes the data directory.
func (s *server) install(t *testing.T, name string, args ...string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), startTimeout)
	defer cancel()
	if cmd, log := s.command(ctx, name, args...); cmd.Run() != nil {
		t.Fatalf("%s: %v\n%s", name, cmd.ProcessState, log)
	}
}

// start runs the server until the test ends. It returns when the server answers. stop is the
// signal for a fast shutdown.
func (s *server) start(t *testing.T, stop os.Signal, driver, dsn, name string, args ...string) {
	t.Helper()
	cmd, log := s.command(context.Background(), name, args...)
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	ended := make(chan struct{})
	go func() {
		cmd.Wait()
		close(ended)
	}()
	t.Cleanup(func() {
		cmd.Process.Signal(stop)
		<-ended
	})
	db, err := sql.Open(driver, dsn)
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	ctx, cancel := context.WithTimeout(t.Context(), startTimeout)
	defer cancel()
	for db.PingContext(ctx) != nil {
		select {
		case <-time.After(50 * time.Millisecond):
		case <-ended:
			t.Fatalf("%s: %v\n%s", name, cmd.ProcessState, log)
		case <-ctx.Done():
			t.Fatalf("%s does not answer", name)
		}
	}
}

// startPostgreSQL starts a server and returns its data source name.
func startPostgreSQL(t *testing.T) (dsn string) {
	t.Helper()
	initdb := program(t, "postgresql", "/usr/lib/postgresql/*/bin/initdb", "initdb")
	s := newServer(t)
	dsn = "host=" + s.dir + " user=postgres dbname=postgres sslmode=disable"
	s.install(t, initdb, "-D", "data", "-U", "postgres", "-A", "trust", "-E", "UTF8", "--locale=C", "--no-sync")
	s.start(t, syscall.SIGQUIT, "pgx", dsn, filepath.Join(filepath.Dir(initdb), "postgres"),
		"-D", "data", "-k", s.dir, "-c", "listen_addresses=", "-c", "fsync=off")
	return dsn
}

// startMariaDB starts a server and returns its data source name, without options.
func startMariaDB(t *testing.T) (dsn string) {
	t.Helper()
	mariadbd := program(t, "mariadb-server-core", "mariadbd", "/usr/sbin/mariadbd")
	install := program(t, "mariadb-server-core", "mariadb-install-db")
	s := newServer(t)
	data, socket := filepath.Join(s.dir, "data"), filepath.Join(s.dir, "socket")
	dsn = "root@unix(" + socket + ")/test"
	s.install(t, install, "--no-defaults", "--datadir="+data, "--auth-root-authentication-method=normal")
	s.start(t, syscall.SIGKILL, "mysql", dsn, mariadbd,
		"--no-defaults", "--datadir="+data, "--socket="+socket, "--skip-networking", "--innodb-flush-log-at-trx-commit=0")
	return dsn
}
