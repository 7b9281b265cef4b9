//go:build !linux

package support

import (
	"context"
	"errors"
	"io"
)

var errSystem = errors.New("only available on Linux")

// Machine fails, because it reads files that only Linux has.
func Machine(context.Context, io.Writer) error { return errSystem }

func space(io.Writer, string) error { return errSystem }
