package nodeconfig

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// A pod mounts two Secrets beside the directory of its installed files, under that directory's name with these suffixes.
const (
	credentialsSuffix  = "-credentials"
	certificatesSuffix = "-certificates"
)

const (
	// versionLink leads to the directory with the current version of a Secret. The kubelet replaces the link in one
	// step, and then deletes the former directory.
	versionLink = "..data"
	// maxMountReads is how often a read begins, if the kubelet replaces the version each time.
	maxMountReads = 3
)

// mount is the directory of a Secret that the kubelet keeps up to date. It has the files of all nodes.
type mount string

func (in installation) mount(suffix string) mount {
	return mount(absolute(filepath.Dir(in.file)) + suffix)
}

// mountVersions returns a text that changes with either Secret.
func (in installation) mountVersions() string {
	return in.mount(credentialsSuffix).version() + "\n" + in.mount(certificatesSuffix).version()
}

// version returns the name of the current version's directory, or "" if no Secret is mounted.
func (m mount) version() string {
	name, _ := os.Readlink(filepath.Join(string(m), versionLink))
	return name
}

// read returns files of a node by their names in the bundle. All are from one version.
func (m mount) read(node string, names ...string) (map[string][]byte, error) {
	for range maxMountReads {
		version := m.version()
		if version == "" {
			return nil, errors.New("no Secret is mounted there: apply the bundle, and restart the pod")
		}
		files, err := readKeys(filepath.Join(string(m), version), node, names)
		if m.version() == version {
			return files, err
		}
	}
	return nil, errors.New("the Secret changes too often to be read")
}

// readKeys reads the keys of a Secret, which are named as in "a_tls_server.pem".
func readKeys(dir, node string, names []string) (map[string][]byte, error) {
	files := map[string][]byte{}
	for _, name := range names {
		key := node + "_" + strings.ReplaceAll(name, "/", "_")
		data, err := readOptional(filepath.Join(dir, key))
		if err != nil {
			return nil, err
		}
		if data == nil {
			return nil, fmt.Errorf("the Secret is missing, or lacks the key %s, as after the removal of this node", key)
		}
		files[name] = data
	}
	return files, nil
}
