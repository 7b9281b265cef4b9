package runreport

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// StoreDirs returns the places for the store of this process's user, the most lasting first. It uses no file.
func StoreDirs(getenv func(name string) string) (dirs []string) {
	add := func(base, name string) {
		if filepath.IsAbs(base) {
			dirs = append(dirs, filepath.Join(base, name))
		}
	}
	ofUnit, _, _ := strings.Cut(getenv("STATE_DIRECTORY"), ":")
	add(ofUnit, "ticketing-results")
	add(getenv("XDG_STATE_HOME"), "ticketing-results")
	add(getenv("HOME"), ".local/state/ticketing-results")
	for _, shared := range []string{"/var/tmp", cmp.Or(getenv("TMPDIR"), "/tmp"), "/dev/shm"} {
		add(shared, fmt.Sprintf("ticketing-results-%d", os.Geteuid()))
	}
	return dirs
}

// createStore returns the first store that exists or can be created.
func createStore(dirs []string) (*store, error) {
	all := errors.New("no directory can store it")
	for _, dir := range dirs {
		_ = makeDir(dir) // openStore says what is wrong
		s, err := openStore(dir)
		if err == nil {
			return s, nil
		}
		all = fmt.Errorf("%w; %w", all, err)
	}
	return nil, all
}

// makeDir creates a directory and at most its two parents. So it creates no home. Root creates nothing in the directory of
// another user, whose HOME it may have under sudo.
func makeDir(dir string) error {
	const mostMissing = 3 // .local/state/ticketing-results
	existing := dir
	for range mostMissing + 1 {
		info, err := os.Stat(existing)
		switch {
		case errors.Is(err, fs.ErrNotExist):
			existing = filepath.Dir(existing)
		case err != nil:
			return err
		case os.Geteuid() != 0 || isMine(info) || info.Mode()&fs.ModeSticky != 0:
			return os.MkdirAll(dir, 0o700)
		default:
			return fs.ErrPermission
		}
	}
	return fs.ErrNotExist
}

// openStore opens a directory that only this user can use. Later changes of its path have no effect on the store.
func openStore(dir string) (*store, error) {
	named, err := os.Lstat(dir)
	if err != nil {
		return nil, err
	}
	isPrivate := named.IsDir() && isMine(named) && named.Mode().Perm() == 0o700
	if !isPrivate {
		return nil, fmt.Errorf("%s is not a directory of this user with mode 0700", dir)
	}
	err = checkWritable(dir)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", dir, err)
	}

	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	opened, err := root.Stat(".")
	if err != nil || !os.SameFile(named, opened) {
		root.Close()
		return nil, fmt.Errorf("%s was replaced", dir)
	}
	return &store{root}, nil
}
