// Package datadir finds and prepares the default data directory and the marker file of a single server's address, and
// checks that a container's data directory outlives the container. Start reading at Find.
//
// Each server has a place in the user's state directory:
//
//	servers/127.0.0.1-5225/data                  the data directory, unless a setting names another
//	servers/127.0.0.1-5225/has-served            the marker file, which reveals that the data was lost or replaced
//	servers/127.0.0.1-5225/listens-on-127.0.0.1  an empty file for each host that the server has listened on
//
// Invariant: a server continues in an existing place if a client of that place's server could reach it too. So a
// change from 127.0.0.1:5225 to localhost:5225 or :5225 keeps the locks.
package datadir

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/config/revision"
	"github.com/ticketing-io/ticketing/internal/base/durable"
)

const (
	serversDir = "servers"
	dataDir    = "data"
	hostPrefix = "listens-on-"
)

// ChooseAnother says how to do without the default place.
const ChooseAnother = "choose a directory with --data-dir DIR, or pass --in-memory to forget all locks at each restart"

// Default is the place of a server without data_dir.
type Default struct {
	config.Place
	// Temporary is true for port 0. No later server has that address, so the place ends with the server.
	Temporary bool
	// Neighbors are the data directories for other hosts on the same port, if this place doesn't exist yet.
	Neighbors []string

	dir   string   // has the data directory and the marker; empty in a container
	hosts []string // see hostsOf
}

// Find returns the place for a valid listen address. It changes nothing on disk.
func Find(ctx context.Context, listen string, env func(string) (string, bool)) (*Default, error) {
	return find(ctx, listen, env, chooseByData)
}

// chooser picks one of several places whose clients can reach an address.
type chooser func(dirs []string) (string, error)

// chooseByData is for a server that continues the data of its place. Other places may have only a marker.
func chooseByData(dirs []string) (string, error) {
	data := dataIn(dirs)
	switch len(data) {
	case 0:
		return chooseLastUsed(dirs)
	case 1:
		return filepath.Dir(data[0]), nil
	}
	return "", fmt.Errorf("the clients of several earlier servers can reach this address; "+
		"when the locks of the others have expired, pass one of these as --data-dir: %s", strings.Join(data, ", "))
}

// chooseLastUsed returns the place whose marker was written last.
func chooseLastUsed(dirs []string) (string, error) {
	written := func(dir string) time.Time {
		info, err := os.Stat(filepath.Join(dir, revision.ServedFile))
		if err != nil {
			return time.Time{}
		}
		return info.ModTime()
	}
	return slices.MaxFunc(dirs, func(a, b string) int { return written(a).Compare(written(b)) }), nil
}

// dataIn returns the data directories that exist in some places.
func dataIn(dirs []string) (data []string) {
	for _, dir := range dirs {
		path := filepath.Join(dir, dataDir)
		if _, err := os.Lstat(path); err == nil {
			data = append(data, path)
		}
	}
	return data
}

func find(ctx context.Context, listen string, env func(string) (string, bool), choose chooser) (*Default, error) {
	if dir, _ := env(config.ContainerEnv); dir != "" {
		return &Default{Place: config.Place{DataDir: dir}}, nil
	}
	state := config.StateDir(env)
	if state == "" {
		return nil, errors.New("no place for the locks, because neither HOME nor XDG_STATE_HOME is an absolute path; " +
			ChooseAnother)
	}
	servers := filepath.Join(state, serversDir)

	host, portText, _ := net.SplitHostPort(listen)
	port, _ := strconv.Atoi(portText)
	if port == 0 {
		d := placeIn(filepath.Join(servers, temporaryPrefix+rand.Text()[:temporaryIDLength]), nil)
		d.Temporary = true
		return d, nil
	}
	hosts, err := hostsOf(ctx, host)
	if err != nil {
		return nil, err
	}
	d, err := findAmong(servers, hosts, port, choose)
	if err != nil {
		return nil, err
	}
	d.Host = hosts[len(hosts)-1]
	d.Listen = net.JoinHostPort(unspell(hosts[0]), strconv.Itoa(port))
	return d, nil
}

// OpenBeside finds and opens the place of a server that has its own data directory, for the sake of the marker file.
// It returns a zero Place for port 0 and in a container, which have no lasting marker.
func OpenBeside(ctx context.Context, ownDir, listen string, env func(string) (string, bool)) (config.Place, error) {
	d, err := find(ctx, listen, env, chooseLastUsed)
	if err != nil || d.Temporary || d.Marker == "" {
		return config.Place{}, err
	}
	if isInside(d.Marker, ownDir) { // it would be lost with the data
		return config.Place{}, errors.New("the state directory is inside the data directory")
	}
	if _, err := d.Open(); err != nil { // only a temporary place needs to be closed
		return config.Place{}, err
	}
	return d.Place, nil
}

// isInside reports whether a path is below a directory. Neither has to exist.
func isInside(path, dir string) bool {
	relative, err := filepath.Rel(realPath(dir), realPath(path))
	return err == nil && filepath.IsLocal(relative)
}

func findAmong(servers string, hosts []string, port int, choose chooser) (*Default, error) {
	entries, err := os.ReadDir(servers)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("cannot use the state directory: %w; %s", err, ChooseAnother)
	}

	suffix := "-" + strconv.Itoa(port)
	var own, neighbors []string
	for _, entry := range entries {
		first, hasPort := strings.CutSuffix(entry.Name(), suffix)
		if !hasPort {
			continue
		}
		dir := filepath.Join(servers, entry.Name())
		recorded, err := recordedHosts(dir)
		if err != nil {
			return nil, fmt.Errorf("cannot use the state directory: %w; %s", err, ChooseAnother)
		}
		if overlap(hosts, append(recorded, first)) {
			own = append(own, dir)
		} else {
			neighbors = append(neighbors, dir)
		}
	}

	if len(own) == 0 {
		d := placeIn(filepath.Join(servers, hosts[0]+suffix), hosts)
		d.Neighbors = dataIn(neighbors)
		return d, nil
	}
	dir, err := choose(own)
	if err != nil {
		return nil, err
	}
	return placeIn(dir, hosts), nil
}

func placeIn(dir string, hosts []string) *Default {
	place := config.Place{DataDir: filepath.Join(dir, dataDir), Marker: filepath.Join(dir, revision.ServedFile)}
	return &Default{Place: place, dir: dir, hosts: hosts}
}

func recordedHosts(dir string) (hosts []string, err error) {
	entries, err := os.ReadDir(dir)
	for _, entry := range entries {
		if host, ok := strings.CutPrefix(entry.Name(), hostPrefix); ok {
			hosts = append(hosts, host)
		}
	}
	return hosts, err
}

// Open creates what is missing of the place, except for the data directory itself. Call done after the server
// has stopped.
func (d *Default) Open() (done func(), err error) {
	done = func() {}
	if d.dir == "" {
		return done, nil
	}
	if err := makeDirs(d.dir); err != nil {
		return nil, err
	}
	names := []string{revision.ServedFile}
	for _, host := range d.hosts {
		names = append(names, hostPrefix+host)
	}
	for _, name := range names {
		if err := touch(filepath.Join(d.dir, name)); err != nil {
			return nil, err
		}
	}
	if err := durable.SyncDir(d.dir); err != nil {
		return nil, err
	}

	removeAbandoned(filepath.Dir(d.dir))
	if d.Temporary {
		return holdTemporary(d.dir)
	}
	return done, nil
}

// makeDirs is os.MkdirAll for private directories that survive a power cut.
func makeDirs(dir string) error {
	_, err := os.Stat(dir)
	parent := filepath.Dir(dir)
	if !errors.Is(err, fs.ErrNotExist) || parent == dir {
		return err
	}
	if err := makeDirs(parent); err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil { // another server may just have made it
		return err
	}
	return durable.SyncDir(parent)
}

// touch creates a file unless it exists.
func touch(name string) error {
	file, err := os.OpenFile(name, os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	return file.Close()
}
