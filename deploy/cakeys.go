package deploy

import (
	"bytes"
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/internal/base/certs"
	"github.com/ticketing-io/ticketing/internal/base/durable"
	"github.com/ticketing-io/ticketing/internal/base/input"
)

// The directory Options.CAKeys has the keys of the CAs outside the bundle.
//
// A key is found by its certificate, not by its name, and no key there is ever replaced or removed.
// So an interrupted change loses no key, and several clusters can share the directory.

// keySuffix ends the name of each file with a private key.
const keySuffix = "-key.pem"

// caKeyFiles returns the names that the keys of the CAs have in a bundle.
func caKeyFiles() (names []string) {
	for _, ca := range []string{ClusterCA, ServiceCA} {
		names = append(names, caFile(ca, "-key"), caFile(ca, "-next-key"))
	}
	return names
}

// readCAKeys returns the keys in a directory. One that doesn't exist has none.
func readCAKeys(dir string) (keys [][]byte, err error) {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read the CA keys: %w", err)
	}
	for _, entry := range entries {
		if !strings.HasSuffix(entry.Name(), keySuffix) {
			continue
		}
		key, err := input.ReadPEM(filepath.Join(dir, entry.Name()))
		if err != nil {
			return nil, fmt.Errorf("read the CA keys: %w", err)
		}
		keys = append(keys, key)
	}
	return keys, nil
}

// borrowCAKeys adds the keys from Options.CAKeys to a copy of the earlier bundle.
func (m *maker) borrowCAKeys() error {
	if m.out.caKeysDir == "" || m.keep == nil {
		return nil
	}
	keys, err := readCAKeys(m.out.caKeysDir)
	if err != nil {
		return err
	}

	for _, name := range caKeyFiles() {
		cert := m.keep.text(strings.TrimSuffix(name, keySuffix) + ".pem")
		for _, key := range keys {
			if _, err := tls.X509KeyPair(cert, key); err == nil {
				m.keep = m.keep.with(name, key)
			}
		}
	}
	return nil
}

// explainMissingCAKey adds the likely cause to ErrNoCAKey if Options.CAKeys has an encrypted key, which matches no certificate.
func (m *maker) explainMissingCAKey(err error) error {
	if !errors.Is(err, ErrNoCAKey) || m.out.caKeysDir == "" {
		return err
	}
	keys, _ := readCAKeys(m.out.caKeysDir) // borrowCAKeys has reported the error
	if !slices.ContainsFunc(keys, certs.IsEncrypted) {
		return err
	}
	return fmt.Errorf("%w; a file in %s can't be used: %w", err, m.out.caKeysDir, certs.ErrEncryptedKey)
}

// setCAKeysAside takes the keys of the CAs out of the new bundle, if they belong into Options.CAKeys.
func (m *maker) setCAKeysAside() error {
	if m.out.caKeysDir == "" {
		return nil
	}
	for _, name := range caKeyFiles() {
		if i, found := m.out.find(name); found {
			m.out.caKeys = append(m.out.caKeys, m.out.Files[i])
			m.out.Files = slices.Delete(m.out.Files, i, i+1)
		}
	}
	return nil
}

// storeCAKeys writes the keys that Options.CAKeys lacks. It doesn't create the directory's parent, which
// may be a drive that is not mounted.
func (b *Bundle) storeCAKeys() error {
	if b.caKeys == nil {
		return nil
	}
	stored, err := readCAKeys(b.caKeysDir)
	if err != nil {
		return err
	}
	if err := os.Mkdir(b.caKeysDir, modeDir); err != nil && !errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("store the CA keys: %w", err)
	}
	_ = ignoreKeys(b.caKeysDir) // a read-only drive can still lend its keys

	for _, key := range b.caKeys {
		isSame := func(other []byte) bool { return bytes.Equal(input.CleanPEM(other), input.CleanPEM(key.Data)) }
		if slices.ContainsFunc(stored, isSame) {
			continue
		}
		if err := storeKey(b.caKeysDir, key); err != nil {
			return fmt.Errorf("store the CA keys: %w", err)
		}
	}
	return nil
}

// storeKey writes a key under its name. If that is taken, it puts a number before it.
func storeKey(dir string, key File) error {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()

	err = writeFile(root, path.Base(key.Path), &key)
	for n := 2; errors.Is(err, fs.ErrExist); n++ {
		err = writeFile(root, fmt.Sprintf("%d-%s", n, path.Base(key.Path)), &key)
	}
	if err != nil {
		return err
	}
	return durable.SyncDir(dir)
}

// removeCopiedCAKeys removes the keys that were copied into a bundle by hand. No manifest lists them.
func (b *Bundle) removeCopiedCAKeys(root *os.Root) error {
	for _, key := range b.caKeys {
		if err := root.Remove(key.Path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// HasCAKeys reports whether the key of a CA is in the bundle.
func (b *Bundle) HasCAKeys() bool {
	return slices.ContainsFunc(caKeyFiles(), func(name string) bool { return b.lookup(name) != nil })
}
