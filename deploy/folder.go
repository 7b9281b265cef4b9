package deploy

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/deploy/bundle/collector"
	"github.com/ticketing-io/ticketing/internal/base/input"
)

// Limits of Load.
const (
	maxFiles      = 4096
	maxFileSize   = 4 << 20   // bytes; the largest is a dashboard
	maxBundleSize = 256 << 20 // bytes of all files
)

const (
	// maxLockWait is how long Load and Write wait for another command.
	maxLockWait  = 30 * time.Second
	lockInterval = 20 * time.Millisecond
)

// Write changes a directory atomically. It first writes all new files to unfinishedDir and renames that to
// finishedDir. Then it moves each file into place. After an interruption, the next Load or Write
// discards unfinishedDir or completes the change from finishedDir.
const (
	unfinishedDir = ".unfinished"
	finishedDir   = ".finished"
)

// ErrNotABundle means that a directory does not contain a bundle.
var ErrNotABundle = errors.New("is not a bundle")

// ErrChanged means that another command has changed the bundle since it was loaded.
var ErrChanged = errors.New("was changed by another command in the meantime: run this one again")

// Write writes the bundle into a directory that is new, empty or contains an earlier bundle of the
// cluster. It removes files that only the earlier bundle had.
//
// The change is atomic: the next Load completes an interrupted Write. If the directory has changed
// since this bundle's earlier version was loaded, Write returns ErrChanged, so that no secrets are
// lost.
func (b *Bundle) Write(dir string) error {
	if err := os.MkdirAll(dir, modeDir); err != nil {
		return err
	}
	unlock, err := lockDir(dir, forWriting)
	if err != nil {
		return err
	}
	defer unlock()

	earlier, err := loadLocked(dir)
	if err != nil {
		return err
	}
	if now := earlier.File(manifestFile); now != nil && b.before != nil && !bytes.Equal(now, b.before) {
		return fmt.Errorf("%s %w", dir, ErrChanged)
	}
	if err := b.storeCAKeys(); err != nil {
		return err
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	if err := errors.Join(root.RemoveAll(unfinishedDir), root.Mkdir(unfinishedDir, modeDir)); err != nil {
		return err
	}
	for i := range b.Files {
		f := &b.Files[i]
		if before := earlier.lookup(f.Path); before != nil && before.Mode == f.Mode && string(before.Data) == string(f.Data) {
			continue
		}
		if err := writeFile(root, path.Join(unfinishedDir, f.Path), f); err != nil {
			return errors.Join(err, root.RemoveAll(unfinishedDir))
		}
	}
	for _, m := range b.moves {
		if err := errors.Join(root.MkdirAll(path.Dir(m.to), modeDir), root.Rename(m.from, m.to)); err != nil {
			return err
		}
	}
	if err := root.Rename(unfinishedDir, finishedDir); err != nil {
		return err
	}
	if err := finish(root); err != nil {
		return err
	}
	return b.removeCopiedCAKeys(root)
}

// writeFile creates a file.
func writeFile(root *os.Root, name string, f *File) error {
	if err := root.MkdirAll(path.Dir(name), modeDir); err != nil {
		return err
	}
	file, err := root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, modeSecret)
	if err != nil {
		return err
	}
	_, err = file.Write(f.Data)
	return errors.Join(err, file.Chmod(f.Mode), file.Sync(), file.Close())
}

// finish completes a Write by moving its files into place. The manifest is moved last, because the
// old one is needed to find the files to remove. The directory may contain links that lead out of
// it, but an os.Root doesn't follow these.
func finish(root *os.Root) error {
	if _, err := root.Lstat(finishedDir); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	move := func(name string) error {
		return errors.Join(root.MkdirAll(path.Dir(name), modeDir), root.Rename(path.Join(finishedDir, name), name))
	}
	err := fs.WalkDir(root.FS(), finishedDir, func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || name == path.Join(finishedDir, manifestFile) {
			return err
		}
		return move(strings.TrimPrefix(name, finishedDir+"/"))
	})
	if err != nil {
		return fmt.Errorf("complete the change of %s: %w", root.Name(), err)
	}
	after, err := root.ReadFile(path.Join(finishedDir, manifestFile))
	if err == nil {
		before, _ := root.ReadFile(manifestFile) // a new bundle has no earlier manifest
		err = errors.Join(removeStale(root, manifestFiles(before), manifestFiles(after)), move(manifestFile))
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("complete the change of %s: %w", root.Name(), err)
	}
	return root.RemoveAll(finishedDir)
}

// removeStale removes the files that are in before but not in after, and directories that become
// empty.
func removeStale(root *os.Root, before, after []string) error {
	stays := map[string]bool{manifestFile: true}
	for _, name := range after {
		stays[name] = true
	}
	for _, name := range before {
		if stays[name] {
			continue
		}
		if err := root.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		for folder := path.Dir(name); folder != "."; folder = path.Dir(folder) {
			if root.Remove(folder) != nil {
				break // not empty
			}
		}
	}
	return nil
}

// IsBundle reports whether a directory has the files of a bundle at its top.
func IsBundle(dir string) bool {
	_, errManifest := os.Stat(filepath.Join(dir, manifestFile))
	_, errSpec := os.Stat(filepath.Join(dir, SpecFile))
	return errManifest == nil && errSpec == nil
}

// Load reads a bundle from a directory, after it has completed an interrupted Write. It includes
// files that were added manually, but not large ones, .git or the data directories of nodes. An empty directory
// is an empty bundle. Load returns ErrNotABundle if there are files but no manifest, and fs.ErrNotExist
// if the directory doesn't exist. It waits while another command writes the bundle.
func Load(dir string) (*Bundle, error) {
	if _, err := os.Lstat(dir); err != nil { // callers recognize a missing bundle by this error
		return nil, err
	}
	unlock, err := lockToLoad(dir)
	if err != nil {
		return nil, err
	}
	defer unlock()
	return loadLocked(dir)
}

// lockToLoad locks a directory for reading, or for writing if Load has to complete an interrupted Write.
func lockToLoad(dir string) (unlock func(), err error) {
	unlock, err = lockDir(dir, forReading)
	if err != nil {
		return nil, err
	}
	_, err = os.Lstat(filepath.Join(dir, finishedDir))
	if errors.Is(err, fs.ErrNotExist) {
		return unlock, nil
	}
	unlock()
	return lockDir(dir, forWriting)
}

// lockMode says whether other commands may have the lock of a bundle's directory at the same time.
type lockMode int

const (
	forReading lockMode = iota // together with other readers
	forWriting                 // alone
)

// lockDir locks a bundle's directory until unlock is called. Without that, Load would take a running
// Write for an interrupted one, and two Writes would mix their files.
func lockDir(dir string, mode lockMode) (unlock func(), err error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	file, err := root.Open(".")
	if err != nil {
		return nil, err
	}

	deadline := time.Now().Add(maxLockWait)
	for {
		release, mayProceed := tryLock(file, mode)
		switch {
		case mayProceed:
			return func() {
				release()
				file.Close()
			}, nil
		case time.Now().After(deadline):
			file.Close()
			return nil, fmt.Errorf("%s is in use by another command: end that one, and run this one again", dir)
		}
		time.Sleep(lockInterval)
	}
}

// loadLocked is Load for a caller that has locked the directory.
func loadLocked(dir string) (*Bundle, error) {
	// The directory itself may be a symbolic link, but its parts may not: see checkLinks.
	dir, err := filepath.EvalSymlinks(dir)
	if err != nil {
		return nil, err
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	if err := errors.Join(finish(root), root.Close()); err != nil {
		return nil, err
	}
	b := &Bundle{}
	var links []string
	var size int64
	var files []File // without their content, until their total size is known
	err = filepath.WalkDir(dir, func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		rel, err := filepath.Rel(dir, name)
		rel = filepath.ToSlash(rel)
		switch {
		case err != nil:
			return err
		case entry.IsDir() && (isDataDir(rel) || rel == unfinishedDir || entry.Name() == ".git"):
			return fs.SkipDir
		case entry.Type()&fs.ModeSymlink != 0:
			links = append(links, rel)
		}
		if !entry.Type().IsRegular() {
			return nil
		}
		info, err := entry.Info()
		if err != nil {
			return err
		}
		if info.Size() > maxFileSize {
			return checkLargeFile(dir, rel)
		}
		if len(files) == maxFiles {
			return fmt.Errorf("%s %w: it has too many files; the limit is %d", dir, ErrNotABundle, maxFiles)
		}
		size += info.Size()
		if size > maxBundleSize {
			return fmt.Errorf("%s %w: its files are too large; the limit is %d bytes for all of them", dir, ErrNotABundle, maxBundleSize)
		}
		files = append(files, File{Path: rel, Mode: info.Mode().Perm()})
		return nil
	})
	if err != nil {
		return nil, err
	}
	for _, f := range files {
		data, err := os.ReadFile(filepath.Join(dir, filepath.FromSlash(f.Path)))
		if err != nil {
			return nil, err
		}
		b.put(f.Path, f.Mode, data)
	}
	if len(b.Files) > 0 && b.File(manifestFile) == nil {
		return nil, fmt.Errorf("%s %w: it has files, but no %s", dir, ErrNotABundle, manifestFile)
	}
	if !hasFileModes {
		b.restoreModes()
	}
	return b, b.checkLinks(dir, links)
}

// checkLargeFile returns an error if a file above maxFileSize belongs to the bundle in dir. A backup doesn't.
func checkLargeFile(dir, name string) error {
	if !IsBundle(dir) {
		return fmt.Errorf("%s %w: it has files, but no %s", dir, ErrNotABundle, manifestFile)
	}
	manifest, _ := input.ReadBytes(filepath.Join(dir, manifestFile), maxFileSize) // the walk reports its error
	parts := append(manifestFiles(manifest), manifestFile, SpecFile, webhookFile, oidcSecretFile, oidcCAFile, collector.HeadersFile,
		proxyPasswordFile)
	if slices.Contains(parts, name) || strings.HasSuffix(name, ".pem") {
		return fmt.Errorf("%s is too large: the limit is %d bytes; correct it, or move it out of the bundle", filepath.Join(dir, name), maxFileSize)
	}
	return nil
}

// checkLinks returns an error if a part of the bundle is a symbolic link. Render would treat the
// file as missing, and Write would overwrite the link's target.
func (b *Bundle) checkLinks(dir string, links []string) error {
	for _, file := range manifestFiles(b.File(manifestFile)) {
		for _, link := range links {
			if file == link || strings.HasPrefix(file, link+"/") {
				return fmt.Errorf("%s is a symbolic link: replace it by the file or directory itself", filepath.Join(dir, filepath.FromSlash(link)))
			}
		}
	}
	return nil
}

// isDataDir reports whether nodes store their data in a directory of the bundle: either data, with
// Compose, or a directory next to tls in a node's directory.
func isDataDir(folder string) bool {
	parts := strings.Split(folder, "/")
	return folder == "data" || len(parts) == 3 && parts[0] == "nodes" && parts[2] != "tls"
}
