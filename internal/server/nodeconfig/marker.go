package nodeconfig

import (
	"errors"
	"io"
	"io/fs"
	"os"

	"github.com/ticketing-io/ticketing/internal/bundle/revision"
)

// maxMarker is how many bytes of the marker file are read.
const maxMarker = 64 << 10

// Marker is the file has-served, in which a server records what it has served. It implements replica.Notes. Both methods
// do nothing unless the installation has provided the file.
type Marker struct{ path string }

// Marker returns the marker file beside the configuration.
func (l *Loaded) Marker() Marker {
	if l.installation.file == "" {
		return Marker{}
	}
	return Marker{l.installation.path(revision.ServedFile)}
}

// open returns a nil file if the marker is missing or is not a regular file.
func (m Marker) open(flag int) (*os.File, error) {
	info, err := os.Stat(m.path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil || !info.Mode().IsRegular() {
		return nil, err
	}
	return os.OpenFile(m.path, flag, 0)
}

// Read returns the content of the file.
func (m Marker) Read() ([]byte, error) {
	file, err := m.open(os.O_RDONLY)
	if file == nil {
		return nil, err
	}
	defer file.Close()
	return io.ReadAll(io.LimitReader(file, maxMarker))
}

// Write overwrites the file in place, because the systemd unit lets the server write this file but not its directory. It
// truncates the file only afterwards, so that a crash never leaves it empty.
func (m Marker) Write(data []byte) error {
	file, err := m.open(os.O_WRONLY)
	if file == nil {
		return err
	}
	_, err = file.Write(data)
	if err == nil {
		err = file.Truncate(int64(len(data)))
	}
	return errors.Join(err, file.Sync(), file.Close())
}
