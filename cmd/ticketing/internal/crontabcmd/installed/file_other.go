//go:build !linux

package installed

import (
	"errors"
	"io/fs"
	"os"
)

// The commands that use this package require Linux.

func statusOf(fs.FileInfo) status { return status{} }

func copyAttributes(_, _ *os.File) error { return errors.ErrUnsupported }
