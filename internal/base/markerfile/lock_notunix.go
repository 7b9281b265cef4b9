//go:build !unix

package markerfile

import "os"

// tryLock does nothing, because this system has no flock.
func tryLock(*os.File) (isBusy bool) { return false }

func unlock(*os.File) {}
