//go:build !linux

package servecmd

import (
	"errors"
	"os/user"
)

func asUser(*user.User, func()) error { return errors.New("this works only on Linux") }
