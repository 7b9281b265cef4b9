package main

import (
	"errors"
	"fmt"
	"net"
	"os"
	"runtime"

	"golang.org/x/sys/unix"
)

// The durable floor is an echo server that puts each request on disk before it answers. One thread reads all
// waiting requests, syncs them together, and answers. It does no other work, so it shows what a durable lock
// server could reach. Its client is that of the echo server.

const (
	floorLogSize  = 64 << 20 // bytes of the log, which is overwritten in a circle
	floorReadSize = 4096     // most bytes of one read
	floorEvents   = 1024     // most connections that one poll reports
)

// floorLog is a file that is filled beforehand, so that a sync has no metadata to write.
type floorLog struct {
	file   *os.File
	offset int64
}

func createFloorLog(path string) (*floorLog, error) {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, err
	}
	// After larger writes, the kernel would cache the file in larger units, and write a whole one for each sync.
	page := make([]byte, os.Getpagesize())
	for range floorLogSize / len(page) {
		if _, err := file.Write(page); err != nil {
			return nil, err
		}
	}
	return &floorLog{file: file}, file.Sync()
}

// store returns when batch is on disk.
func (l *floorLog) store(batch []byte) error {
	if l.offset+int64(len(batch)) > floorLogSize {
		l.offset = 0
	}
	if _, err := l.file.WriteAt(batch, l.offset); err != nil {
		return err
	}
	l.offset += int64(len(batch))
	return unix.Fdatasync(int(l.file.Fd()))
}

// floor is the state of the durable floor's loop. It uses descriptors, because net would wake a goroutine for
// each request.
type floor struct {
	poll, listener int
	events         [floorEvents]unix.EpollEvent
	buffer         [floorReadSize]byte
	batch          []byte
	requests       []floorRequest
	ended          []int // connections to close after the answers, so that no new one gets their numbers before
}

// floorRequest is a part of the batch, and the connection that sent it.
type floorRequest struct{ conn, from, to int }

// serveFloor runs the durable floor with a new log at path, until the process is killed.
func serveFloor(addr, path string) error {
	log, err := createFloorLog(path)
	if err != nil {
		return err
	}
	listener, err := net.Listen("tcp", addr)
	if err != nil {
		return err
	}
	socket, err := listener.(*net.TCPListener).File()
	if err != nil {
		return err
	}
	defer socket.Close()
	listener.Close() // socket is a copy

	runtime.LockOSThread()
	f := &floor{listener: int(socket.Fd())}
	f.poll, err = unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	if err != nil {
		return fmt.Errorf("create epoll: %w", err)
	}
	if err := f.watch(f.listener); err != nil {
		return err
	}
	for {
		if err := f.gather(); err != nil {
			return err
		}
		if len(f.batch) > 0 {
			if err := log.store(f.batch); err != nil {
				return err
			}
		}
		f.answer()
	}
}

func (f *floor) watch(fd int) error {
	return unix.EpollCtl(f.poll, unix.EPOLL_CTL_ADD, fd, &unix.EpollEvent{Events: unix.EPOLLIN, Fd: int32(fd)})
}

// gather waits for an event, and then reads until no request is waiting.
func (f *floor) gather() error {
	for timeout := -1; ; timeout = 0 {
		ready, err := unix.EpollWait(f.poll, f.events[:], timeout)
		if ready == 0 || errors.Is(err, unix.EINTR) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("poll: %w", err)
		}
		for _, event := range f.events[:ready] {
			if int(event.Fd) == f.listener {
				err = f.accept()
			} else {
				err = f.read(int(event.Fd))
			}
			if err != nil {
				return err
			}
		}
	}
}

func (f *floor) accept() error {
	conn, _, err := unix.Accept(f.listener)
	if err != nil {
		return fmt.Errorf("accept: %w", err)
	}
	if err := unix.SetsockoptInt(conn, unix.IPPROTO_TCP, unix.TCP_NODELAY, 1); err != nil {
		return fmt.Errorf("set TCP_NODELAY: %w", err)
	}
	return f.watch(conn)
}

func (f *floor) read(conn int) error {
	n, _ := unix.Read(conn, f.buffer[:])
	if n <= 0 {
		f.ended = append(f.ended, conn)
		return unix.EpollCtl(f.poll, unix.EPOLL_CTL_DEL, conn, nil)
	}
	f.requests = append(f.requests, floorRequest{conn, len(f.batch), len(f.batch) + n})
	f.batch = append(f.batch, f.buffer[:n]...)
	return nil
}

// answer sends each request back, and starts a new batch.
func (f *floor) answer() {
	for _, r := range f.requests {
		unix.Write(r.conn, f.batch[r.from:r.to]) // after a failure, the next read ends the connection
	}
	for _, conn := range f.ended {
		unix.Close(conn)
	}
	f.batch, f.requests, f.ended = f.batch[:0], f.requests[:0], f.ended[:0]
}
