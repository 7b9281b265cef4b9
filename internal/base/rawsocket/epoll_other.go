//go:build !linux

package rawsocket

import (
	"errors"
	"net"
	"time"
)

// This system has no Poller: newEpoll fails, so nothing else here is called.
type (
	epoll struct{}
	event struct{}
)

func newEpoll() (*epoll, error)                    { return nil, errors.ErrUnsupported }
func (*epoll) close()                              {}
func (*epoll) watchGate(func())                    {}
func (*epoll) setGate(bool)                        {}
func (*epoll) addCopy(*net.TCPConn) (int32, error) { return 0, errors.ErrUnsupported }
func (*epoll) remove(int32)                        {}
func (*epoll) collect([]event) int                 { return 0 }
func (*epoll) await(time.Duration) bool            { return false }
func (*epoll) ring()                               {}
func decode(event) (int32, readiness)              { return 0, readiness{} }
func closeWrite(int32) error                       { return errors.ErrUnsupported }
func closeSocket(int32) error                      { return errors.ErrUnsupported }
