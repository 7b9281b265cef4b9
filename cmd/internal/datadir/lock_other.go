//go:build !unix

package datadir

import (
	"errors"
	"os"
)

// tryLock always fails, because this system has no flock.
func tryLock(*os.File) error { return errors.ErrUnsupported }
