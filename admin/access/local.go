package access

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"os/user"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
)

// Every server listens on a Unix socket in a directory that only its user and root can enter.
// So the commands on its machine need no credential.

// ListenLocal opens the local socket of the server with this admin port. It fails if another server
// uses it. If other users can access the socket's directory, it makes the directory private first.
func ListenLocal(ctx context.Context, port string) (net.Listener, error) {
	dir := socketDir{userDir(), os.Getuid()}
	if own := os.Getenv("RUNTIME_DIRECTORY"); filepath.IsAbs(own) { // set by systemd, whose unit decides the mode
		dir.path = own
	} else if err := dir.repair(); err != nil {
		return nil, fmt.Errorf("local socket: %w", err)
	}
	if err := os.Mkdir(dir.path, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return nil, fmt.Errorf("local socket: %w", err)
	}
	name, err := dir.socket(port)
	if err != nil {
		return nil, fmt.Errorf("local socket: %w", err)
	}
	if c, err := dialSocket(ctx, name); err == nil {
		return nil, errors.Join(fmt.Errorf("local socket: another server uses %s", name), c.Close())
	}
	if err := os.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) { // a killed server leaves it behind
		return nil, fmt.Errorf("local socket: %w", err)
	}
	ln, err := net.Listen("unix", name)
	if err != nil {
		return nil, fmt.Errorf("local socket: %w", err)
	}
	return ln, nil
}

// FindLocal connects to the server on this machine with this admin port. It fails with fs.ErrNotExist if
// there is none that this user may manage.
//
// The user's own server and the system's service come first. Root then tries the servers of other users, and
// other describes the one that it has reached. Otherwise other is empty.
func FindLocal(ctx context.Context, port string) (c net.Conn, other string, err error) {
	here := machine{uid: os.Getuid(), own: userDir(), system: systemDir, runUsers: "/run/user", temp: os.TempDir()}
	return here.find(ctx, port)
}

// machine says where the sockets of servers are, and who looks for them.
type machine struct {
	uid            int
	own, system    string // directories of sockets
	runUsers, temp string // these have the directories of all users
}

func (m machine) find(ctx context.Context, port string) (net.Conn, string, error) {
	var failed error
	for _, dir := range m.serverDirs() {
		name, err := dir.socket(port)
		if err == nil {
			var c net.Conn
			if c, err = dialSocket(ctx, name); err == nil {
				return c, m.describeOther(dir, name), nil
			}
		}
		if !errors.Is(err, fs.ErrNotExist) {
			failed = errors.Join(failed, err)
		}
	}
	if failed != nil {
		return nil, "", failed
	}
	return nil, "", fmt.Errorf("no server of this user has the admin port %s: %w", port, fs.ErrNotExist)
}

// describeOther names the server at a socket, unless it is the user's own or the system's service.
func (m machine) describeOther(dir socketDir, socket string) string {
	if dir.owner == m.uid || dir.owner == anyOwner {
		return ""
	}
	name := strconv.Itoa(dir.owner)
	if u, err := user.LookupId(name); err == nil {
		name = u.Username
	}
	return "the server of user " + name + " at " + socket
}

func dialSocket(ctx context.Context, name string) (net.Conn, error) {
	var d net.Dialer
	return d.DialContext(ctx, "unix", name)
}

// socketDir is a directory for the sockets of one user's servers.
type socketDir struct {
	path  string
	owner int // user ID; anyOwner if only root can create the directory
}

const anyOwner = -1

// systemDir is the runtime directory of the systemd service.
const systemDir = "/run/ticketing"

func userDir() string {
	if run := os.Getenv("XDG_RUNTIME_DIR"); run != "" {
		return filepath.Join(run, "ticketing")
	}
	return filepath.Join(os.TempDir(), "ticketing-"+strconv.Itoa(os.Getuid()))
}

// serverDirs returns the directories of all servers that the user may manage. Root may manage
// those of all users, and its own come before theirs.
func (m machine) serverDirs() []socketDir {
	if runtime.GOOS == "windows" { // any user could create systemDir there
		return []socketDir{{m.own, m.uid}}
	}
	dirs := []socketDir{{m.own, m.uid}, {m.system, anyOwner}}
	if m.uid != 0 {
		return dirs
	}
	found := slices.Concat(userDirs(m.runUsers, "", "ticketing"), userDirs(m.temp, "ticketing-", ""))
	found = slices.DeleteFunc(found, func(d socketDir) bool { return d.path == m.own })
	slices.SortStableFunc(found, func(a, b socketDir) int { return cmp.Compare(a.owner, b.owner) })
	return append(dirs, found...)
}

// userDirs returns the directories PARENT/PREFIX+UID/BELOW.
func userDirs(parent, prefix, below string) (dirs []socketDir) {
	entries, _ := os.ReadDir(parent) // many machines have no /run/user
	for _, entry := range entries {
		id, hasPrefix := strings.CutPrefix(entry.Name(), prefix)
		owner, err := strconv.Atoi(id)
		if hasPrefix && err == nil && owner >= 0 {
			dirs = append(dirs, socketDir{filepath.Join(parent, entry.Name(), below), owner})
		}
	}
	return dirs
}

// socket returns the path of a server's socket. It first checks that only the owner of the
// directory and root can have created the socket.
func (d socketDir) socket(port string) (string, error) {
	if _, err := strconv.ParseUint(port, 10, 16); err != nil {
		return "", fmt.Errorf("invalid admin port: %q", port)
	}
	info, err := os.Lstat(d.path)
	if err != nil {
		return "", err
	}
	if !info.IsDir() || !isPrivate(info) || d.owner != anyOwner && !isOwner(info, d.owner) {
		return "", fmt.Errorf("%s must be a directory that only its owner can access", d.path)
	}
	return filepath.Join(d.path, socketName(port)), nil
}

func socketName(port string) string { return "admin-" + port + ".sock" }
