package datadir

import (
	"os"
	"path/filepath"
	"strings"
	"time"
)

const (
	// temporaryPrefix and a random ID make the name of a place for port 0.
	temporaryPrefix   = "temporary."
	temporaryIDLength = 12
	// minAbandonedAge protects a place that another server has just created, and not yet locked.
	minAbandonedAge = time.Minute
)

// holdTemporary keeps other servers from removing a place until remove is called, or the process ends.
func holdTemporary(dir string) (remove func(), err error) {
	file, err := os.Open(dir)
	if err != nil {
		return nil, err
	}
	_ = tryLock(file) // where locks don't work, no other server gets one either
	return func() {
		file.Close()
		os.RemoveAll(dir) // a later start removes what is left
	}, nil
}

// removeAbandoned removes the temporary places of servers that were killed. It ignores errors, because the next start
// tries again.
func removeAbandoned(servers string) {
	entries, _ := os.ReadDir(servers)
	for _, entry := range entries {
		info, err := entry.Info()
		isOld := err == nil && time.Since(info.ModTime()) > minAbandonedAge
		if isOld && entry.IsDir() && strings.HasPrefix(entry.Name(), temporaryPrefix) {
			removeUnlessHeld(filepath.Join(servers, entry.Name()))
		}
	}
}

func removeUnlessHeld(dir string) {
	file, err := os.Open(dir)
	if err != nil {
		return
	}
	defer file.Close()
	if err := tryLock(file); err == nil {
		os.RemoveAll(dir)
	}
}
