//go:build !unix

package rawsocket

import "errors"

const supported = false

// calls is not used on this system.
type calls struct{}

func (*calls) read(uintptr, []byte) (int, error)  { return 0, errors.ErrUnsupported }
func (*calls) write(uintptr, []byte) (int, error) { return 0, errors.ErrUnsupported }
