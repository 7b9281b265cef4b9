//go:build !unix && !windows

package deploy

import "os"

// tryLock does nothing: this system can't lock a directory.
func tryLock(*os.File, lockMode) (unlock func(), ok bool) { return func() {}, true }
