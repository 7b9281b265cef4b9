package machine

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/config/revision"
	"github.com/ticketing-io/ticketing/deploy/bundle/description"
	"github.com/ticketing-io/ticketing/deploy/bundle/volume"
	"github.com/ticketing-io/ticketing/deploy/nodeconfig"
	"github.com/ticketing-io/ticketing/internal/base/certs"
	"github.com/ticketing-io/ticketing/internal/base/durable"
)

// Paths on the appliance.
const (
	configDir    = "/etc/ticketing"
	networkFile  = "/etc/systemd/network/10-bundle.network"
	volumeDevice = "/dev/disk/by-label/" + volume.Label
)

// Paths in configDir.
const (
	installedDir   = nodeconfig.CopiesDir + "/"
	currentFile    = nodeconfig.VolumeFile
	supersededFile = installedDir + "superseded" // IDs of the volumes that setup ignores, one per line
)

// path returns where a file of the appliance is. As for its scripts, DESTDIR replaces the root directory.
func path(name string) string { return filepath.Join(os.Getenv("DESTDIR"), name) }

// outcome is the answer of Configure.
type outcome struct {
	Stored   bool     // the new files have replaced the old ones, even if there is an error
	Changed  []string // names of files
	NeedBoot []string // see needBoot
	Error    string
}

// Configure validates a volume from the server, replaces the node's files with its files, and writes the
// outcome. It runs as root, one at a time.
func Configure(ctx context.Context, from io.Reader, to io.Writer) error {
	var o outcome
	v, err := volume.Read(from)
	if err == nil {
		o.Changed, err = store(v, certs.Now())
	}
	if err == nil {
		o.Stored, o.NeedBoot = true, needBoot(v.Files)
		err = errors.Join(durable.SyncDir(filepath.Dir(path(configDir))), ApplyServices(ctx))
	}
	if err != nil {
		o.Error = err.Error()
	}
	return json.NewEncoder(to).Encode(o)
}

// store builds a new directory next to configDir, validates it, and exchanges the two. So a power failure
// can't separate a certificate from its key. After an error, nothing has changed.
func store(v volume.Volume, now time.Time) (changed []string, err error) {
	dir := path(configDir)
	old, err := readTree(dir)
	if err != nil {
		return nil, err
	}
	files := maps.Clone(old)
	maps.DeleteFunc(files, func(name string, _ []byte) bool { return isData(name) && !isInKeyPair(old, name) })
	for name, data := range v.Files {
		if !isData(name) {
			continue
		}
		files[name] = data
		if old[installedDir+name] != nil {
			files[installedDir+name] = data
		}
	}
	files[currentFile], files[supersededFile] = []byte(v.ID+"\n"), superseded(old, v.ID)

	next := dir + ".new"
	defer os.RemoveAll(next)
	if err := writeTree(next, dir, files); err != nil {
		return nil, fmt.Errorf("store the configuration: %w", err)
	}
	if err := validate(dir, next, v, now); err != nil {
		return nil, errors.New(strings.ReplaceAll(err.Error(), next+"/", ""))
	}
	all := maps.Clone(old)
	maps.Copy(all, files)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		isListed := nodeconfig.Accepted(name) && name != revision.File // that changes with every other file
		if isListed && !bytes.Equal(old[name], files[name]) {
			changed = append(changed, name)
		}
	}
	return changed, exchange(next, dir)
}

// isData reports whether root takes a file from a volume that the server has passed on.
func isData(name string) bool { return nodeconfig.Accepted(name) || name == description.File }

// isInKeyPair reports whether a file is one of the node's keys, or its certificate. These stay if a volume lacks them.
func isInKeyPair(files map[string][]byte, name string) bool {
	const keySuffix = "-key.pem"
	return strings.HasSuffix(name, keySuffix) || files[strings.TrimSuffix(name, ".pem")+keySuffix] != nil
}

// superseded returns supersededFile for a new volume. It includes the attached volume, which may have been
// inserted after the machine started.
func superseded(old map[string][]byte, id string) []byte {
	ids := strings.Fields(string(old[supersededFile]) + string(old[currentFile]))
	if device, err := os.Open(path(volumeDevice)); err == nil {
		defer device.Close()
		if attached, err := volume.Read(device); err == nil {
			ids = append(ids, attached.ID)
		}
	}
	slices.Sort(ids)
	ids = slices.DeleteFunc(slices.Compact(ids), func(other string) bool { return other == id })
	return []byte(strings.Join(ids, "\n") + "\n")
}

// readTree returns the files below a directory, by their relative paths.
func readTree(dir string) (map[string][]byte, error) {
	files, tree := map[string][]byte{}, os.DirFS(dir)
	return files, fs.WalkDir(tree, ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			files[name], err = fs.ReadFile(tree, name)
		}
		return err
	})
}

// writeTree creates a directory with files, and flushes it. The group of the directory like can read them.
func writeTree(dir, like string, files map[string][]byte) error {
	group, err := groupOf(like)
	if err != nil {
		return err
	}
	if err := os.RemoveAll(dir); err != nil { // left by a power failure
		return err
	}
	for name, data := range files {
		name = filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(name), 0o750), os.WriteFile(name, data, 0o640)); err != nil {
			return err
		}
	}
	return filepath.WalkDir(dir, func(name string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		file, err := os.Open(name)
		if err != nil {
			return err
		}
		return errors.Join(file.Chown(-1, group), file.Sync(), file.Close())
	})
}
