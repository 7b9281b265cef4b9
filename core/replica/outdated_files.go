package replica

import (
	"errors"
	"path/filepath"

	"github.com/ticketing-io/ticketing/core/replica/internal/store"
	"github.com/ticketing-io/ticketing/internal/base/durable"
)

// An admin can put back a part of a data directory. For example, a shell's wildcard skips hidden files. So the sign of
// life is stored twice. The file in the log's directory comes back with an old log, and shows its age. The hidden one
// may stay, and shows that the log once had more entries.

const (
	aliveFile      = ".alive"
	aliveFileInLog = "alive"
)

// aliveInDir is the sign of life in a data directory.
type aliveInDir struct{ hidden, inLog noteInDir }

func aliveIn(dir string) aliveInDir {
	return aliveInDir{
		hidden: noteInDir{filepath.Join(dir, aliveFile)},
		inLog:  noteInDir{filepath.Join(store.LogDir(dir), aliveFileInLog)},
	}
}

// Read returns the record that belongs to the log, with the highest index and the longest lease of both files.
func (f aliveInDir) Read() ([]byte, error) {
	hidden, record := readAliveRecord(f.hidden), readAliveRecord(f.inLog)
	applied, longest := max(hidden.Applied, record.Applied), max(hidden.Longest, record.Longest)
	olderVersionRan := hidden.Format != 0 && hidden.Minor == 0 // it writes only the hidden file
	if record.Format == 0 || olderVersionRan {
		record = hidden
	}
	record.Applied = applied
	if record.Longest > 0 { // otherwise it is unknown
		record.Longest = longest
	}
	return record.encode(), nil
}

func (f aliveInDir) Write(data []byte) error {
	errInLog := durable.Overwrite(f.inLog.path, data)
	return errors.Join(errInLog, durable.Overwrite(f.hidden.path, data))
}
