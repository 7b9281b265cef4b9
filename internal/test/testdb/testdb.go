//go:build unix

package testdb

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// startLimit is so long that only a real failure reaches it on a busy machine.
const startLimit = 3 * time.Minute

// PostgreSQL starts a server and returns its HOST:PORT. The user and the database are postgres, without a password.
func PostgreSQL(t testing.TB) string {
	t.Helper()
	bin := filepath.Dir(program(t, "postgresql", "/usr/lib/postgresql/*/bin/initdb", "initdb"))
	s := newServer(t)
	s.install(bin+"/initdb", "-D", "data", "-U", "postgres", "-A", "trust", "-E", "UTF8", "--locale=C", "--no-sync")
	ready := func() bool {
		return exec.Command(bin+"/pg_isready", "-h", s.host, "-p", s.port, "-U", "postgres").Run() == nil
	}
	s.start(syscall.SIGQUIT, ready, bin+"/postgres", "-D", "data", "-k", s.dir, "-h", s.host, "-p", s.port,
		"-c", "fsync=off", "-c", "max_connections=300")
	return s.addr
}

// MariaDB starts a server and returns its HOST:PORT. The user is root, without a password, and the database is test.
func MariaDB(t testing.TB) string {
	t.Helper()
	mariadbd := program(t, "mariadb-server-core", "mariadbd", "/usr/sbin/mariadbd")
	s := newServer(t)
	data := "--datadir=" + filepath.Join(s.dir, "data")
	temporary := "--tmpdir=" + s.dir // at its start, a server deletes all temporary tables there, also those of others
	installer := program(t, "mariadb-server-core", "mariadb-install-db")
	s.install(installer, "--no-defaults", data, temporary, "--auth-root-authentication-method=normal")
	s.start(syscall.SIGKILL, s.greets, mariadbd, "--no-defaults", data, temporary,
		"--socket="+filepath.Join(s.dir, "socket"),
		"--bind-address="+s.host, "--port="+s.port, "--innodb-flush-log-at-trx-commit=0")
	return s.addr
}

// program returns a file that matches the first pattern that has one.
func program(t testing.TB, debian string, patterns ...string) string {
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

type server struct {
	t                testing.TB
	dir              string
	addr, host, port string
	user             *syscall.SysProcAttr
}

// newServer makes a directory with a path that is short enough for a socket. PostgreSQL refuses to run as root, so
// the servers of root run as nobody.
func newServer(t testing.TB) *server {
	s := &server{t: t, addr: testenv.FreeAddr(t)}
	s.host, s.port, _ = net.SplitHostPort(s.addr)
	dir, err := os.MkdirTemp("", "testdb")
	s.check(err)
	t.Cleanup(func() { os.RemoveAll(dir) })
	s.dir = dir
	if os.Geteuid() == 0 {
		nobody, err := user.Lookup("nobody")
		s.check(err)
		uid, _ := strconv.Atoi(nobody.Uid)
		gid, _ := strconv.Atoi(nobody.Gid)
		s.check(os.Chown(dir, uid, gid))
		s.user = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}}
	}
	return s
}

func (s *server) check(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// install runs the command that fills the data directory.
func (s *server) install(name string, args ...string) {
	ctx, cancel := context.WithTimeout(s.t.Context(), startLimit)
	defer cancel()
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Dir, cmd.SysProcAttr = s.dir, s.user
	if out, err := cmd.CombinedOutput(); err != nil {
		s.t.Fatalf("%s: %v\n%s", name, err, out)
	}
}

// start runs the server until the test ends, and returns when it is ready. stop is its signal for a fast end.
func (s *server) start(stop os.Signal, ready func() bool, name string, args ...string) {
	log, err := os.Create(filepath.Join(s.dir, "log"))
	s.check(err)
	defer log.Close()
	cmd := exec.Command(name, args...)
	cmd.Dir, cmd.SysProcAttr, cmd.Stdout, cmd.Stderr = s.dir, s.user, log, log
	s.check(cmd.Start())
	s.t.Cleanup(func() {
		cmd.Process.Signal(stop)
		cmd.Wait()
	})
	testenv.AwaitNoError(s.t, startLimit, func() error {
		if ready() {
			return nil
		}
		text, _ := os.ReadFile(log.Name())
		return fmt.Errorf("%s does not answer:\n%s", name, text)
	})
}

// greets reports whether the server sends its greeting, which MariaDB does when it is ready.
func (s *server) greets() bool {
	conn, err := net.DialTimeout("tcp", s.addr, time.Second)
	if err != nil {
		return false
	}
	defer conn.Close()
	conn.SetReadDeadline(time.Now().Add(startLimit))
	_, err = conn.Read(make([]byte, 1))
	return err == nil
}
