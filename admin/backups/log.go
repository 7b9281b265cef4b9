package backups

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/durable"
	"github.com/ticketing-io/ticketing/internal/base/safedecode"
)

const (
	// logFile is hidden, because all releases ignore hidden files when they check a data directory.
	logFile   = ".backups"
	logFormat = 1
	// endSuffix names a second file, which has series.Ended as a number. So logFile keeps its format.
	endSuffix = "-ended"
	// maxLogFile is the limit for each file in bytes. They have up to about 200.
	maxLogFile = 4 << 10
)

// Log is what a node knows about the backups of its cluster. It keeps that in the data directory, and is a statefile.Table so that the
// nodes copy it from each other. It needs no feature level, because it is not part of the replicated state.
//
// It doesn't use a statefile.File, because that is deleted when the disk is nearly full, which is just when backups fail.
//
// Its methods are safe for concurrent use. The zero value has no file.
type Log struct {
	file   string
	logger *slog.Logger
	saving sync.Mutex // is held while the file is written, so that no reader waits for the disk

	mu     sync.Mutex
	series series
	stamp  int64
}

// logContent is the content of the file.
type logContent struct {
	Format  int    `json:"format"`
	Backups series `json:"backups"`
}

// OpenLog reads the Log in a data directory. If the file is damaged, the Log starts empty. If a later version has written it, the
// Log also leaves it alone.
func OpenLog(dir string, logger *slog.Logger) *Log {
	name := filepath.Join(dir, logFile)
	l := &Log{file: name, logger: logger.With("file", name)}
	content, err := readLog(name)
	if content.Format > logFormat {
		l.file, err = "", fmt.Errorf("format %d is from a newer version", content.Format)
	}
	switch {
	case err == nil:
		l.series, l.stamp = content.Backups, time.Now().UnixMicro()
	case !errors.Is(err, fs.ErrNotExist):
		l.logger.Warn("cannot read when the last backup was stored; locks and backups are not affected", "error", err)
	}
	return l
}

func readLog(name string) (content logContent, err error) {
	if err := readJSON(name, &content); err != nil {
		return content, err
	}
	// The second file rarely exists. If it is damaged, the worst result is that the warning returns.
	_ = readJSON(name+endSuffix, &content.Backups.Ended)
	return content, nil
}

func readJSON(name string, v any) error {
	file, err := os.Open(name)
	if err != nil {
		return err
	}
	defer file.Close()
	return safedecode.Records.ReadJSON(file, maxLogFile, v)
}

func writeLog(name string, s series) error {
	ended := s.Ended
	s.Ended = 0
	data, _ := json.Marshal(logContent{logFormat, s}) // all fields can be encoded
	if err := durable.WriteFile(name, data); err != nil {
		return err
	}
	if ended == 0 {
		return nil
	}
	return durable.WriteFile(name+endSuffix, fmt.Appendln(nil, ended))
}

// Sent notes that a snapshot was requested by a command that will confirm when it has stored it.
func (l *Log) Sent() {
	l.change(func(s series, now time.Time) series { return s.withAttempt(now) })
}

// Stored notes that a backup was stored. recordsLost says whether the cluster reports lost records.
func (l *Log) Stored(recordsLost bool) {
	l.change(func(s series, now time.Time) series { return s.withBackup(now, recordsLost) })
}

// StopExpecting notes that the daily backups were ended on purpose. They are expected again once they have been daily again.
func (l *Log) StopExpecting() {
	l.change(func(s series, now time.Time) series {
		return s.withEnd(max(now.UnixMilli(), s.Ended+1)) // this leader's clock may be a little behind
	})
}

// Status returns the present state of the backups.
func (l *Log) Status() Status {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	return l.series.believed(now).status(now)
}

// Stamp implements statefile.Table.
func (l *Log) Stamp() int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.stamp
}

// Changes implements statefile.Table.
func (l *Log) Changes(after int64) (rows any, next int64, more bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.stamp <= after {
		return nil, after, false
	}
	return l.series, l.stamp, false
}

// Merge implements statefile.Table.
func (l *Log) Merge(rows json.RawMessage) error {
	var other series
	if err := safedecode.Records.JSON(rows, &other); err != nil {
		return err
	}
	l.change(func(s series, now time.Time) series { return s.merge(other.believed(now)) })
	return nil
}

// change applies a function to the series, and saves the result if it differs.
func (l *Log) change(apply func(s series, now time.Time) series) {
	l.saving.Lock()
	defer l.saving.Unlock()
	next, hasChanged := l.update(apply)
	if !hasChanged || l.file == "" {
		return
	}
	if err := writeLog(l.file, next); err != nil {
		l.logger.Warn("cannot save when the last backup was stored; a restart would forget it", "error", err)
	}
}

func (l *Log) update(apply func(s series, now time.Time) series) (next series, hasChanged bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	before := l.series.believed(now)
	next = apply(before, now)
	if next == before {
		return next, false
	}
	l.series, l.stamp = next, max(l.stamp+1, now.UnixMicro())
	return next, true
}
