// Package support writes the archive that "ticketing support" creates for a bug report. The archive has the information that
// somebody needs to diagnose a server that they have never seen. Start reading at Collect.
package support

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"
)

const (
	// timeout is the time for all files together. They are collected at the same time.
	timeout = time.Minute
	// handlerTimeout is the time for a file that Handler serves. It ends before the write deadlines of the admin API.
	handlerTimeout = 15 * time.Second
	// maxFile is the largest size of a file in bytes. So an archive needs little memory, even if the log is
	// huge.
	maxFile = 4 << 20
)

// File is a file of the archive.
type File struct {
	Name  string
	About string // a phrase for the list of files
	// KeepEnd means that the end of a file matters more than its start if it is too large.
	KeepEnd bool
	// Write writes the content. After an error, the archive contains what was written before.
	Write func(ctx context.Context, to io.Writer) error
}

// Collected is a file with its content.
type Collected struct {
	File
	Data []byte
	Err  error // why the file is missing or incomplete
}

// Collect returns the content of all files. It returns within a limited time, even if a disk or a server
// hangs.
func Collect(ctx context.Context, files []File) []Collected {
	all := make([]Collected, len(files))
	var running sync.WaitGroup
	for i, f := range files {
		running.Go(func() { all[i] = collect(ctx, f, timeout) })
	}
	running.Wait()
	return all
}

func collect(ctx context.Context, f File, limit time.Duration) Collected {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	content := buffer{keepEnd: f.KeepEnd}
	done := make(chan error, 1)
	go func() { done <- f.Write(ctx, &content) }()
	var err error
	select {
	case err = <-done:
	case <-ctx.Done(): // don't wait for the function: it may be in a system call that never returns
		err = fmt.Errorf("not complete within %.0fs", limit.Seconds())
	}
	data, cut := content.close()
	if cut {
		err = errors.Join(err, fmt.Errorf("too large: only %d MiB are included", maxFile>>20))
	}
	return Collected{f, data, err}
}

// buffer collects up to maxFile bytes.
type buffer struct {
	keepEnd bool

	mu     sync.Mutex
	data   []byte
	cut    bool // some data was dropped
	closed bool
}

// Write adds data and drops what is too much.
func (b *buffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.closed {
		return 0, io.ErrClosedPipe
	}
	b.data = append(b.data, p...)
	if extra := len(b.data) - maxFile; extra > 0 {
		b.cut = true
		if b.keepEnd {
			b.data = b.data[extra:]
		} else {
			b.data = b.data[:maxFile]
		}
	}
	return len(p), nil
}

// close returns the data, and whether some was dropped. Later writes fail.
func (b *buffer) close() (data []byte, cut bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.closed = true
	return b.data, b.cut
}
