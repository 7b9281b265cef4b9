//go:build !linux

package machine

import "errors"

func exchange(_, _ string) error { return errors.ErrUnsupported }

func groupOf(string) (int, error) { return 0, errors.ErrUnsupported }
