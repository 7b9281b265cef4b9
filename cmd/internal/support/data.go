package support

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"time"
)

// maxEntries is far above the number of files in a data directory.
const maxEntries = 1000

// Data writes the free space of a data directory's disk, and the names and sizes of its files.
func Data(ctx context.Context, to io.Writer, dir string) error {
	fmt.Fprintf(to, "directory: %s\n", dir)
	failed := space(to, dir)
	entries := 0
	return errors.Join(failed, filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entries++; entries > maxEntries {
			return fmt.Errorf("%s has more than %d files: only these are listed", dir, maxEntries)
		}
		info, err := entry.Info()
		if errors.Is(err, fs.ErrNotExist) {
			return nil // the server has just removed it
		}
		if err != nil {
			return err
		}
		if _, err := fmt.Fprintf(to, "%s %12d  %s  %s\n", info.Mode(), info.Size(), info.ModTime().UTC().Format(time.RFC3339), path); err != nil {
			return err
		}
		return ctx.Err()
	}))
}
