//go:build !linux && !darwin

package caller

import "errors"

func read(int) (*process, error) { return nil, errors.New("that needs Linux or macOS") }
