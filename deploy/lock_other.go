//go:build !unix

package deploy

import "os"

// tryLock does nothing: this system can't lock a directory.
func tryLock(*os.File) bool { return true }
