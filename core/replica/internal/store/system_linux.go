package store

import (
	"os"

	"github.com/hashicorp/raft-wal/types"
	"golang.org/x/sys/unix"
)

// available returns the free space for this process on the file system of dir, in bytes.
func available(dir string) (bytes uint64, ok bool) {
	var fs unix.Statfs_t
	if unix.Statfs(dir, &fs) != nil {
		return 0, false
	}
	return fs.Bavail * uint64(fs.Bsize), true
}

// thisBoot returns the ID of the running system, or zero.
func thisBoot() (id bootID) {
	text, _ := os.ReadFile("/proc/sys/kernel/random/boot_id") // without it, each crash counts as a power cut
	copy(id[:], text)
	return id
}

// osFile is a file of raft-wal that embeds an os.File.
type osFile interface {
	types.WritableFile
	Name() string
	Fd() uintptr
}

// withDataSync makes a file skip its timestamps when it syncs. Storing them would take a further write.
func withDataSync(f types.WritableFile) types.WritableFile {
	if file, ok := f.(osFile); ok {
		return &dataSyncFile{osFile: file}
	}
	return f
}

// dataSyncFile syncs with fdatasync, which stores the data and all that is needed to read it, such as the size.
type dataSyncFile struct {
	osFile
	synced bool
}

// Sync leaves the first sync to raft-wal, which then also syncs the directory of a new file.
func (f *dataSyncFile) Sync() error {
	if !f.synced {
		err := f.osFile.Sync()
		f.synced = err == nil
		return err
	}
	for {
		switch err := unix.Fdatasync(int(f.Fd())); err {
		case nil:
			return nil
		case unix.EINTR:
		default:
			return &os.PathError{Op: "sync", Path: f.Name(), Err: err}
		}
	}
}
