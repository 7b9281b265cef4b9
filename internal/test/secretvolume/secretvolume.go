// Package secretvolume lays out and updates the volume of a Kubernetes Secret as the kubelet does, for tests.
package secretvolume

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const dataLink = "..data"

// Write replaces the keys of the volume in a directory, which it creates if necessary.
func Write(t testing.TB, dir string, keys map[string][]byte) {
	t.Helper()
	err := write(dir, keys)
	if err != nil {
		t.Errorf("update the volume of a Secret: %v", err)
	}
}

// write fills a new directory, renames a link to it over dataLink, corrects the links of the keys, and deletes the
// former directory.
func write(dir string, keys map[string][]byte) error {
	err := os.MkdirAll(dir, 0o750)
	if err != nil {
		return err
	}
	version, err := os.MkdirTemp(dir, "..2026_01_02_03_04_05.")
	if err != nil {
		return err
	}
	for key, data := range keys {
		err = errors.Join(err, os.WriteFile(filepath.Join(version, key), data, 0o440))
	}

	link := filepath.Join(dir, dataLink)
	former, _ := os.Readlink(link) // a new volume has none
	err = errors.Join(err, os.Symlink(filepath.Base(version), link+"_tmp"))
	err = errors.Join(err, os.Rename(link+"_tmp", link))
	err = errors.Join(err, linkKeys(dir, keys))
	if former == "" {
		return err
	}
	return errors.Join(err, os.RemoveAll(filepath.Join(dir, former)))
}

// linkKeys leaves one link for each key, which leads through dataLink.
func linkKeys(dir string, keys map[string][]byte) error {
	entries, err := os.ReadDir(dir)
	linked := map[string]bool{}
	for _, entry := range entries {
		name := entry.Name()
		_, isKey := keys[name]
		linked[name] = true
		if !isKey && !strings.HasPrefix(name, "..") {
			err = errors.Join(err, os.Remove(filepath.Join(dir, name)))
		}
	}
	for key := range keys {
		if !linked[key] {
			err = errors.Join(err, os.Symlink(filepath.Join(dataLink, key), filepath.Join(dir, key)))
		}
	}
	return err
}
