package clienthook

import (
	"errors"
	"fmt"

	"github.com/ticketing-io/ticketing/core/wire"
)

// ErrUnfinishedUpgrade marks client.ErrUnsupported if the server gets no requests at all, because of CheckLevel.
var ErrUnfinishedUpgrade = errors.New(`an admin must finish its upgrade ("ticketing status" says how)`)

// CheckLevel returns why a serving node that announces this feature level must get no requests, or nil.
func CheckLevel(level uint64) error {
	if level >= wire.BaseLevel {
		return nil
	}
	const format = "the server is at feature level %d, but this library needs %d: %w"
	return fmt.Errorf(format, level, wire.BaseLevel, ErrUnfinishedUpgrade)
}
