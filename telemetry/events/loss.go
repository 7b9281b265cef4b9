package events

import "github.com/ticketing-io/ticketing/core/wire"

// Loss is a wire.Loss in one byte. In JSON, it is the reason's name.
type Loss uint8

// MarshalText implements encoding.TextMarshaler.
func (l Loss) MarshalText() ([]byte, error) { return []byte(wire.Loss(l).String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler. A reason that this version doesn't know becomes 0.
func (l *Loss) UnmarshalText(name []byte) error {
	*l = 0
	for known := wire.Loss(1); known.String() != ""; known++ {
		if known.String() == string(name) {
			*l = Loss(known)
		}
	}
	return nil
}
